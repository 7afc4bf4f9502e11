"""The rules of this subject that several modules apply."""

from __future__ import annotations

from clusterspec.findings.rule import LOGS, Rule

NOT_DECRYPTED = Rule(
    "NotDecrypted",
    summary="A value of a Secret that is in use is still encrypted by SOPS.",
    remediation="Set spec.decryption in the Kustomization that applies it.",
    failing="A pod reads a value that begins with `ENC[AES256_GCM,`.",
    harmless="Nothing reads that Secret.",
    check="references",
    needs=("Secret",),
)
NOT_RENDERED = Rule(
    "NotRendered",
    summary="A value of a Secret that is in use is a placeholder. A program may also substitute it itself.",
    remediation="Give the template or the substitution this variable.",
    failing="A pod reads the value `${DB_PASSWORD}`.",
    harmless="The value is a script that contains a variable.",
    check="references",
    level="warning",
    needs=("Secret",),
)
NOT_DECODED = Rule(
    "NotDecoded",
    summary="A key of a Secret is named like a file of a known format, and its value is still base64.",
    remediation="Encode it only once; an ExternalSecret has `decodingStrategy: Base64` for this.",
    failing="The mounted `store.p12` is a text in base64.",
    harmless="`session.key` is a random key in base64.",
    check="references",
    level="warning",
    needs=("Secret",),
)
EMPTY_VALUE = Rule(
    "EmptyValue",
    summary="A variable from a Secret is empty, and the container's log complains of it or of a refused credential.",
    remediation="Give it its value.",
    failing="API_KEY is empty, and the pod logs `API_KEY is not set`.",
    harmless="A chart leaves the credential of an unused feature empty.",
    check="references",
    level="warning",
    needs=("Secret", LOGS),
)
TRAILING_NEWLINE = Rule(
    "TrailingNewline",
    summary="A variable from a Secret ends with a newline, and the container's log complains of it or of a refusal.",
    remediation="Write it without the newline: `printf %s`.",
    failing="The password was made by `echo | base64`, and the server refuses it.",
    harmless="The program trims the value, and logs no error.",
    check="references",
    level="warning",
    needs=("Secret", LOGS),
)
ENCODED_TWICE = Rule(
    "EncodedTwice",
    summary="A variable from a Secret is a text in base64, and the container's log complains of it or of a refusal.",
    remediation="Encode it only once: `stringData` takes the plain value.",
    failing="An encoded password stands in `stringData`, and the server refuses it.",
    harmless="The value is a random key in base64.",
    check="references",
    level="warning",
    needs=("Secret", LOGS),
)
