"""The services stage (layer 02) of the lab's bootstrap: Flux and the platform services that it deploys."""
