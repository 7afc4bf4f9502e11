"""Claims, volumes and the data on them."""
