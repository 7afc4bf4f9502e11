# What survives a rebuild. Creating a key that exists adopts it; the state has fingerprints only.

terraform {
  required_providers {
    lab = {
      source  = "clusterspec.lab/clusterspec/lab"
      version = "0.1.0"
    }
  }

  backend "local" {
    path = var.persistent_state
  }
}

variable "persistent_state" {
  description = "The file with the state of this layer, beside the keys."
  type        = string
}

resource "lab_ssh_key" "this" {
  for_each = toset(["backup", "backup_host", "deploy", "git_host", "operator", "vps_host"])
  name     = each.key

  lifecycle {
    prevent_destroy = true
  }
}

resource "lab_sealing_key" "this" {
  name = "sealing"

  lifecycle {
    prevent_destroy = true
  }
}

resource "lab_token" "binary_cache" {
  name       = "attic-jwt-token"
  depends_on = [lab_sealing_key.this]

  lifecycle {
    prevent_destroy = true
  }
}

# The passwords of the backups, with the files that have them sealed. Vault would lose them with the cluster.
resource "lab_token" "backup" {
  for_each = {
    gitea-backup    = "k8s/gitea-backup/backup.yaml"
    identity-backup = "k8s/identity-backup/backup.yaml"
    powerdns-backup = "k8s/powerdns-backup/backup.yaml"
  }

  name       = each.key
  depends_on = [lab_sealing_key.this, lab_ssh_key.this]

  lifecycle {
    prevent_destroy = true
  }
}

output "fingerprints" {
  value = {
    for one in concat(values(lab_ssh_key.this), values(lab_token.backup), [lab_sealing_key.this, lab_token.binary_cache]) : one.name => one.id
  }
}
