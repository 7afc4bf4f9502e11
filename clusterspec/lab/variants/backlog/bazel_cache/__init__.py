"""A remote cache for Bazel."""
