"""PersistentVolumes and the data in them."""
