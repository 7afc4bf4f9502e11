{# Closes the pods with the label app=`name` to all but the pods with one of the labels `admitted`. #}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ name }}}
spec:
  podSelector: {matchLabels: {app: {{ name }}}}
  policyTypes: [Ingress]
{% if admitted %}
  ingress:
    - ports: [{port: 8080}]
      from:
{% for app in admitted %}
        - podSelector: {matchLabels: {app: {{ app }}}}
{% endfor %}
{% endif %}
