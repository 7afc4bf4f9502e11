"""Steps that check PersistentVolumes and the data in them."""
