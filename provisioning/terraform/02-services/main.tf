# Pushes the repository and installs Flux, which applies k8s/.

terraform {
  required_providers {
    lab = {
      source  = "clusterspec.lab/clusterspec/lab"
      version = "0.1.0"
    }
  }
}

resource "lab_flux" "this" {
  name = "flux-system"
}
