"""Every ExternalSecret has its values from Vault."""
