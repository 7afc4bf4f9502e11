"""Rules about the platform below the applications: nodes, networks, DNS, Terraform layers and documents."""
