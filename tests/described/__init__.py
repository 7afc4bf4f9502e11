"""What the makers publish of the APIs that the lab cannot run, and every request of ours to them.

PRODUCT.toml has the facts (`facts`), PRODUCT.py makes the probes send their requests (`traffic`).
"""

PRODUCTS = ("authentik", "grafana", "harbor", "loki")
