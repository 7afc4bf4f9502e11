@conformance
@needs:dashboards @needs:credentials.grafana-admin
Feature: Grafana shows data
  When this fails, dashboards are empty although the data exists.
  Not covered: how panels look; data sources that have no health check; queries in languages other than PromQL.

  @id:data-sources-healthy
  Scenario: No Grafana data source fails its health check
    Then Grafana reaches every one of its data sources

  @id:node-dashboards-have-data
  @needs:nodes
  Scenario: The node dashboards have data for every node
    `dashboards.of_nodes` lists the node dashboards (default: "Node Exporter / Nodes").

    Then every panel of the node dashboards has data for every node of the inventory
