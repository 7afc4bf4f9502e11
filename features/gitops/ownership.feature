@conformance
@needs:gitops
Feature: Every object is defined in Git exactly once
  An object counts as created or edited by a person if its managedFields name an interactive tool, such as kubectl.

  When this fails, a rebuilt cluster lacks an object, or two Kustomizations overwrite each other.
  Not covered: what Terraform applies, the CNI's Helm release, and clients that use another tool's field manager name.

  @id:single-owner
  Scenario: No object is applied by two Kustomizations
    Then no two Kustomizations have applied the same object

  @id:no-object-beside-git
  @needs:conventions
  Scenario: Every manually created or Flux-labelled object belongs to a Kustomization
    Then every object that a person created or Flux labelled belongs to a Kustomization

  @id:no-edit-beside-git
  @needs:conventions
  Scenario: Objects from Git are not edited in the cluster
    Then no object of a Kustomization was edited by a person
