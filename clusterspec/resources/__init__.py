"""What scenarios create and remove: users, namespaces, zones, secrets, restore drills. Independent of pytest."""
