apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [homepage.yaml, nas.yaml, ../web-server]
namespace: home
