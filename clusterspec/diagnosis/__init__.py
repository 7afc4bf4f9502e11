"""Requests and known issues: where a request ends, the causes of failures, and the facts that identify them."""
