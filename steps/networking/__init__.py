"""Pod networking, Services, load balancers, and access from the internet."""
