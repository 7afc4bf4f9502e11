"""Create and remove what scenarios need: users, namespaces, zones, secrets, restore drills. Independent of pytest."""
