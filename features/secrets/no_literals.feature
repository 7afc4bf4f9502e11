@conformance
Feature: Secret values are stored only in Secrets
  When this fails, a password is readable in manifests, their backups and their Git history.
  Not covered: values shorter than 12 characters; container logs; command lines; encodings other than base64.

  @id:no-object-holds-secret
  @needs:conventions
  Scenario: Other objects contain no Secret values
    Then no object contains the value of a Secret in plain text or base64

  @id:no-literal-env
  Scenario: No environment variable that is named like a secret has a literal value
    Then no environment variable contains a password, token or key as a literal
