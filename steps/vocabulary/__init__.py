"""Steps shared by several features. Each module covers one topic and is loaded as a pytest plugin."""
