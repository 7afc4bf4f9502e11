@planned
@needs:probe @needs:workers=1
Feature: The platform accepts traces
  When this fails, requests cannot be followed across services.
  Not covered: queries for the span.

  @id:planned-tracing
  Scenario: The OpenTelemetry collector accepts a span
    Given the OpenTelemetry collector of the cluster
    When a pod sends it a span
    Then it accepts the span
