@planned
@needs:credentials.syncthing-api @needs:vantages.vps.address
Feature: Syncthing stores files from other devices
  When this fails, a laptop's files have no copy in the cluster, or lose it with a pod.
  Not covered: discovery and relays. The laptops are simulated by syncthing processes on the VPS, on port 22099.

  @id:planned-syncthing
  @disruptive
  Scenario: A file from a laptop is synchronized and survives a pod restart
    Given the ready pods of Syncthing
    When a laptop on the internet shares a folder with a file
    Then Syncthing has the file in time
    When the laptop is switched off, and Syncthing's pod is killed
    Then Syncthing's new pod has the shared folder in time
    And another laptop gets the file from it in time
