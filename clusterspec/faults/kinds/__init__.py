"""Fault kinds: reusable injection mechanisms, configured through their dataclass fields."""
