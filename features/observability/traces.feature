@conformance
@needs:traces @needs:probe @needs:nodes
Feature: Traces are collected
  When this fails, requests cannot be followed across services.
  Not covered: OTLP over gRPC; a collector that keeps only a sample of the traces.

  @id:span-found
  Scenario: A complete trace can be retrieved by its ID
    When a pod sends a trace of three spans by OTLP
    Then the trace store has each span with its parent, name, duration and attribute
