// Package decryptor takes the place of the product's own, which links SOPS and the key services of five clouds.
//
// A Kustomization that asks for decryption fails, and so does one with an encrypted Secret.
package decryptor

import (
	"errors"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// ErrAbsent is the error of a Kustomization with `spec.decryption`.
var ErrAbsent = errors.New("this build of kustomize-controller cannot decrypt")

// IsEncryptedSecret reports whether SOPS has written its metadata into a Secret.
func IsEncryptedSecret(object *unstructured.Unstructured) bool {
	return object.GetKind() == "Secret" && object.Object["sops"] != nil
}

// IsDecryptionDisabled reports whether an object asks to be applied as it is.
func IsDecryptionDisabled(annotations map[string]string) bool {
	return annotations["kustomize.toolkit.fluxcd.io/decrypt"] == "disabled"
}
