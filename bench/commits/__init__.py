"""The benchmark of ``clusterspec verify``: bad and harmless commits, applied by the lab's Flux."""
