"""The last stage (layer 03) of the lab's bootstrap, which configures the services and deploys the applications."""
