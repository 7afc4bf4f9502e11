// Package controllers takes the place of a module that the Go module proxy does not serve. Cilium reads one constant of
// it, for Services of several clusters.
package controllers

// DerivedServiceAnnotation names the Service that was made for a ServiceImport.
const DerivedServiceAnnotation = "multicluster.kubernetes.io/derived-service"
