@planned
Feature: The nodes, the hypervisor and the VPS get what is planned for them
  When this fails, pods lack a file system or a sandbox, the hypervisor's disks fill up, or a service needs a port of its own.
  Not covered: the use of an extension by a pod.

  @id:planned-talos-extension
  @needs:node.services @needs:workers=1
  Scenario Outline: Every worker has the Talos extension <extension>
    Then every worker has the extension <extension>

    Examples:
      | extension |
      | zfs       |
      | nfs-utils |
      | gvisor    |

  @id:planned-no-orphaned-volume
  @needs:rebuild.residue.volumes
  Scenario: The hypervisor has no volume of an earlier cluster
    Given the volumes on the hypervisor
    Then each of them belongs to a PersistentVolume

  @id:planned-one-tls-port
  @needs:dns @needs:internet @needs:vantages.vps.address
  Scenario: The VPS offers TLS on one port, also for the tailnet's control server
    Given the VPS runs Headscale
    Then of the ports on which the VPS listens, only 443 offers TLS to the public internet
