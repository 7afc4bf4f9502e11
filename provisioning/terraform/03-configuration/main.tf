# What needs the API of a running service: single sign-on.

terraform {
  required_providers {
    lab = {
      source  = "clusterspec.lab/clusterspec/lab"
      version = "0.1.0"
    }
  }
}

variable "realm" {
  description = "The realm of the platform's users."
  type        = string
}

variable "clients" {
  description = "The client ids of the relying parties. Their secrets come from Vault, and are in no state."
  type        = set(string)
}

resource "lab_realm" "this" {
  name = var.realm
}

resource "lab_client" "this" {
  for_each   = var.clients
  name       = each.key
  depends_on = [lab_realm.this]
}

resource "lab_vault_auth" "oidc" {
  name       = "oidc"
  depends_on = [lab_client.this]
}
