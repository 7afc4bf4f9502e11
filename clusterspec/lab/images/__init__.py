"""The lab's container images: small, built from existing programs, shared by all nodes.

Each ``<name>.toml`` in this folder defines one image. ``planting.preload_images`` copies them to a node.
"""

from clusterspec.lab.images.planting import preload_images

__all__ = ["preload_images"]
