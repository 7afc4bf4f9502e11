"""The login engine, which all browser logins use. `engine` polls the page, `actions` acts, and `verdicts` decides."""
