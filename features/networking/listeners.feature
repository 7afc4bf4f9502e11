@conformance
Feature: Pods listen on the target ports of their Services
  When this fails, a pod is ready, but connections to it are refused.
  Not covered: UDP; headless Services; pods with a RuntimeClass; an unused port on a Service that has a working port.

  @id:services-have-listeners @needs:probe
  Scenario: A process listens on the target port of every Service
    Then a ready pod of every Service listens on its target port, and not only on loopback
