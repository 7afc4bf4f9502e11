"""Extract the public certificate fields that a snapshot keeps from a Secret."""

from contextlib import suppress

lazy from cryptography import x509

from clusterspec.core.jsonobjects import JsonObject

_KEY_ID_BYTES = 8


def parse_public_fields(pem: str) -> JsonObject:
    """Return the public fields of a PEM certificate; empty if the text is not a certificate."""
    with suppress(ValueError, x509.InvalidVersion, x509.DuplicateExtension):
        leaf = x509.load_pem_x509_certificate(pem.encode())
        times = {"notBefore": leaf.not_valid_before_utc, "notAfter": leaf.not_valid_after_utc}
        fields: JsonObject = {key: time.strftime("%Y-%m-%dT%H:%M:%SZ") for key, time in times.items()}
        fields |= {"subject": leaf.subject.rfc4514_string(), "issuer": leaf.issuer.rfc4514_string()}
        with suppress(x509.ExtensionNotFound):
            names = leaf.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
            fields["dnsNames"] = names.get_values_for_type(x509.DNSName)
        for value in (extension.value for extension in leaf.extensions):
            if isinstance(value, x509.SubjectKeyIdentifier):
                fields["subjectKeyId"] = value.key_identifier[:_KEY_ID_BYTES].hex()
            elif isinstance(value, x509.AuthorityKeyIdentifier) and value.key_identifier:
                fields["authorityKeyId"] = value.key_identifier[:_KEY_ID_BYTES].hex()
        return fields
    return {}
