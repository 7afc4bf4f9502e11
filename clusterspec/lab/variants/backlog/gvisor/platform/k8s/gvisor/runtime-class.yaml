# A pod with `runtimeClassName: gvisor` runs in a sandbox. Talos' extension for gVisor has this handler too.
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: gvisor}
handler: runsc
