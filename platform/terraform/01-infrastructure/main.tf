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

resource "lab_cluster" "this" {
  name       = var.cluster
  depends_on = [lab_machine.this]
}
