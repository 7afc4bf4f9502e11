"""Temporary resources that scenarios create and clean up, such as users and namespaces. Independent of pytest."""
