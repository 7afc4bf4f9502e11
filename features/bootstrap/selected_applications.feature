@bootstrap @requires:rebuild @requires:throwaway
Feature: The selected applications answer through the ingress
  This feature runs on a throwaway cluster, if an application that the run selects has a hostname.

  When this fails, the pods are Ready, but a route, a Service or the ingress controller does not lead to them.
  Not covered: the certificate, and the content of the response. A login page or an application's own 404 passes.

  @id:selected-applications-answer
  Scenario: Each selected application answers at one of its hostnames
    Given the hostnames of the selected applications
    Then each application answers through the ingress in time
