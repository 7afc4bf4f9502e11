module clusterspec.lab/artifacts

go 1.27

require sigs.k8s.io/gateway-api v1.5.1
