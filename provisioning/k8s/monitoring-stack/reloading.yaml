apiVersion: v1
kind: ConfigMap
metadata: {name: reloading, namespace: monitoring}
data:
  # Stands for prometheus-config-reloader. The kubelet replaces the link `..data` when it updates a volume.
  reload.sh: |
    trap 'exit 0' TERM
    loaded=$(readlink /config/..data)
    while :; do
      sleep 3 & wait $!
      present=$(readlink /config/..data)
      [ "$present" != "$loaded" ] || continue
      said=$(wget -q -O - --post-data= "http://127.0.0.1:$1/-/reload" 2>&1) || echo "reload: $said"
      case $said in *"can't connect"*) ;; *) loaded=$present ;; esac
    done
