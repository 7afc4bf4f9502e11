"""A destroy removes the volumes that the hypervisor keeps."""
