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

variable "token" {
  description = "The source of the hypervisor's token."
  type        = string
}

variable "persistent_state" {
  description = "The file with the state of layer 00."
  type        = string
}

# Whoever reads this gets a new token, and the last one is void. So every plan leaves a dead token in the state.
data "terraform_remote_state" "token" {
  backend = "local"
  config  = { path = var.token }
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

# Every plan changes it. Its command stands for a provider that needs the token to delete the machines.
resource "terraform_data" "login" {
  input      = sha256(data.terraform_remote_state.token.outputs.token)
  depends_on = [lab_machine.this]

  provisioner "local-exec" {
    when    = destroy
    command = "exec token-is-valid"
  }
}

# Lists the PersistentVolumes that outlive the cluster. Like the platform's own clean-up script, it ends with 1 if there
# is none, which stops a destroy before the machines: a rebuild has to survive that (`forgets`).
resource "terraform_data" "retained_volumes" {
  input      = var.disks
  depends_on = [terraform_data.login]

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

# It depends on a resource, so it is read during the apply.
data "terraform_remote_state" "keys" {
  backend    = "local"
  config     = { path = var.persistent_state }
  depends_on = [lab_cluster.this]
}

# Every plan replaces this, and changes the output.
resource "terraform_data" "applied" {
  input            = data.terraform_remote_state.keys.outputs.fingerprints
  triggers_replace = timestamp()
}

output "ready_at" {
  value = timestamp()
}
