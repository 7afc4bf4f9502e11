"""Expose the lab to `provisioning/bootstrap.sh` and its Terraform layers.

Each layer is a Terraform root module. The layers use a single Terraform provider, which calls the `api` module; the
script and OpenTofu have no network access. Creating a resource runs the bootstrap unit that creates all resources of
that type, and adopts existing ones. After each apply, the script requests a run of the layer's remaining units.

The checkout with the Terraform states, `bootstrap.log` and the Git server's storage are in `workspace/`, next to the
layer 00 keys. They survive a rebuild, as GitHub and the owner's checkout do. `clusterspec lab down` needs no
Terraform state, and removes them too.
"""
