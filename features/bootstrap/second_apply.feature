@bootstrap @requires:rebuild @requires:throwaway
Feature: A second apply of the repository changes nothing
  This feature runs on a throwaway cluster: a temporary cluster that clusterspec deploys from the repository.

  When this fails, every reconciliation runs a Job again, or undoes the change of another controller.
  Not covered: Argo CD's hooks, which run at every sync; objects that an operator creates.

  @id:second-apply-changes-nothing
  Scenario: A second apply leaves the applied objects unchanged
    Given the objects that Flux or Argo CD has applied
    When the repository is applied again
    Then everything is Ready again
    And no applied object was created, changed, replaced or deleted
