"""Rules about what Flux or Argo CD deploys: order, references, secrets and versions."""
