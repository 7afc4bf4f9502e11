@conformance
@needs:nodes
Feature: A stranger gets no logs or metrics
  When this fails, anyone can read what the applications print, or silence every alert.
  Not covered: pods of the cluster; exporters on the nodes' own addresses; proxies in other namespaces.

  @id:stores-refuse-strangers
  @needs:<store>
  Scenario Outline: No published address gives <store> to a stranger
    Then the server for <store> answers the operator, and no Ingress, route or Service lets a stranger ask it

    Examples:
      | store      |
      | metrics    |
      | alerts     |
      | logs       |
      | traces     |
      | dashboards |
