# The network is destroyed after the machines, when no pod can write to a volume or ask for another one. The hypervisor
# itself is asked for the volumes: the cluster's API is gone by then, and may have been down before.
resource "lab_network" "this" {
  provisioner "local-exec" {
    when    = destroy
    command = "exec cluster-volumes remove"
  }
}
