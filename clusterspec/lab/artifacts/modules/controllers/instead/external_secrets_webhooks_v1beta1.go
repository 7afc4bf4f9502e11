// The registration of the product's webhooks, by the builder of the controller-runtime that all programs here share.

package v1beta1

import ctrl "sigs.k8s.io/controller-runtime"

func (object *ExternalSecret) SetupWebhookWithManager(manager ctrl.Manager) error {
	return ctrl.NewWebhookManagedBy(manager, object).WithCustomValidator(&ExternalSecretValidator{}).Complete()
}

func (object *SecretStore) SetupWebhookWithManager(manager ctrl.Manager) error {
	return ctrl.NewWebhookManagedBy(manager, object).WithCustomValidator(&GenericStoreValidator{}).Complete()
}

func (object *ClusterSecretStore) SetupWebhookWithManager(manager ctrl.Manager) error {
	return ctrl.NewWebhookManagedBy(manager, object).WithCustomValidator(&GenericStoreValidator{}).Complete()
}
