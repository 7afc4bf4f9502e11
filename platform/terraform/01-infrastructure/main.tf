# The machines, and Kubernetes with its CNI on them.

terraform {
  required_providers {
    lab = {
      source  = "clusterspec.lab/clusterspec/lab"
      version = "0.1.0"
    }
  }
}

variable "cluster" {
  description = "The name of the cluster."
  type        = string
}

variable "disks" {
  description = "The folder with the disks of the machines."
  type        = string
}

variable "machines" {
  description = "The nodes, and the machines outside the cluster."
  type        = set(string)
}

resource "lab_network" "this" {
  name = var.cluster
}

resource "lab_volume" "root" {
  for_each = var.machines
  name     = each.key
}

resource "lab_machine" "this" {
  for_each   = lab_volume.root
  name       = each.value.name
  depends_on = [lab_network.this]
}

# Lists the PersistentVolumes that outlive the cluster. Like the platform's own clean-up script, it ends with 1 if there
# is none, which stops a destroy before the machines: a rebuild has to survive that (`forgets`).
resource "terraform_data" "retained_volumes" {
  input      = var.disks
  depends_on = [lab_machine.this]

  provisioner "local-exec" {
    when        = destroy
    environment = { DISKS = self.input }
    command     = "ls -d \"$DISKS\"/*/root/var/lib/volumes/* 2>/dev/null | grep ."
  }
}

resource "lab_cluster" "this" {
  name       = var.cluster
  depends_on = [terraform_data.retained_volumes]
}
