@conformance
@needs:nodes
Feature: Logs and metrics are closed to anonymous clients
  When this fails, anyone can read the application logs, or silence every alert.
  Not covered: pods of the cluster; exporters on the nodes' own addresses; proxies in other namespaces.

  @id:stores-refuse-strangers
  @needs:<store>
  Scenario Outline: No published address serves <store> to anonymous clients
    Each row is a monitoring server: Prometheus, Alertmanager, Loki, the trace store and Grafana.

    Then the server for <store> answers the operator, and no Ingress, route or Service exposes it anonymously

    Examples:
      | store      |
      | metrics    |
      | alerts     |
      | logs       |
      | traces     |
      | dashboards |
