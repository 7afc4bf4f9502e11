"""The infrastructure stage (layer 01) of the lab's bootstrap: machines, control plane, kubelets and pod network."""
