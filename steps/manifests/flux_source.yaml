{# A branch that Flux fetches. login: the name of a Secret, or access: the fields of spec with the login. #}
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: {{ name }}}
spec:
  url: {{ url }}
  ref: {branch: {{ branch | tojson }}}
{% if login is defined %}
  secretRef: {name: {{ login }}}
{% endif %}
{% for field, value in (access | default({})).items() %}
  {{ field }}: {{ value | tojson }}
{% endfor %}
  interval: {{ interval }}
  timeout: 20s
