"""The variant `owner`: the shapes of a cluster that has grown, which the default lab is too tidy to have."""
