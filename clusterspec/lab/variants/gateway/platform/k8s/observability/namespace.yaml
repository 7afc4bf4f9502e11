apiVersion: v1
kind: Namespace
metadata:
  name: observability
  # The exporters read files of their nodes.
  labels: {pod-security.kubernetes.io/enforce: privileged}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: reloading, namespace: observability}
data:
  # Stands for prometheus-config-reloader. The kubelet replaces the link `..data` when it updates a volume.
  reload.sh: |
    trap 'exit 0' TERM
    loaded=$(readlink /config/..data)
    while :; do
      sleep 5 & wait $!
      present=$(readlink /config/..data)
      [ "$present" != "$loaded" ] || continue
      said=$(wget -q -O - --post-data= "http://127.0.0.1:$1/-/reload" 2>&1) || echo "reload: $said"
      case $said in *"can't connect"*) ;; *) loaded=$present ;; esac
    done
