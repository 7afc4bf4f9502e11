package main

import (
	"context"
	"encoding/json"
	"fmt"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"github.com/fluxcd/pkg/apis/meta"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	conditions "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// checkDependencies returns an error for the first release in dependsOn that is not Ready.
func (r *reconciler) checkDependencies(ctx context.Context, object *helmv2.HelmRelease) error {
	for _, dependency := range object.Spec.DependsOn {
		key, other := keyOf(object, dependency.Namespace, dependency.Name), &helmv2.HelmRelease{}
		if err := r.api.Get(ctx, key, other); err != nil {
			return fmt.Errorf("unable to get '%s' dependency: %w", key, err)
		}
		if !conditions.IsStatusConditionTrue(other.Status.Conditions, meta.ReadyCondition) {
			return fmt.Errorf("dependency '%s' is not ready", key)
		}
	}
	return nil
}

// resolveValues merges valuesFrom into the values of the object in memory. As in the product, the inline values
// override whole documents, and a reference with a targetPath overrides the inline values.
func (r *reconciler) resolveValues(ctx context.Context, object *helmv2.HelmRelease) error {
	if len(object.Spec.ValuesFrom) == 0 {
		return nil
	}
	values, assignments := map[string]any{}, []string{}
	for _, reference := range object.Spec.ValuesFrom {
		text, err := r.readValues(ctx, object.Namespace, reference)
		if err != nil && reference.Optional {
			continue
		}
		document := map[string]any{}
		if err == nil && reference.TargetPath == "" {
			err = yaml.Unmarshal([]byte(text), &document)
		}
		if err != nil {
			return fmt.Errorf("could not resolve %s chart values reference '%s/%s' with key '%s': %w",
				reference.Kind, object.Namespace, reference.Name, reference.GetValuesKey(), err)
		}
		if values = loader.MergeMaps(values, document); reference.TargetPath != "" {
			assignments = append(assignments, reference.TargetPath+"="+text)
		}
	}
	values = loader.MergeMaps(values, object.GetValues())
	for _, assignment := range assignments {
		if err := strvals.ParseInto(assignment, values); err != nil {
			return err
		}
	}
	raw, err := json.Marshal(values)
	object.Spec.Values = &apiextensionsv1.JSON{Raw: raw}
	return err
}

func (r *reconciler) readValues(ctx context.Context, namespace string, reference helmv2.ValuesReference) (string, error) {
	key, secret, configMap := client.ObjectKey{Namespace: namespace, Name: reference.Name}, &corev1.Secret{}, &corev1.ConfigMap{}
	var source client.Object = configMap
	if reference.Kind == "Secret" {
		source = secret
	}
	if err := r.api.Get(ctx, key, source); err != nil {
		return "", err
	}
	if data, found := secret.Data[reference.GetValuesKey()]; found {
		return string(data), nil
	}
	if text, found := configMap.Data[reference.GetValuesKey()]; found {
		return text, nil
	}
	return "", fmt.Errorf("key not found")
}

func keyOf(object *helmv2.HelmRelease, namespace, name string) client.ObjectKey {
	if namespace == "" {
		namespace = object.Namespace
	}
	return client.ObjectKey{Namespace: namespace, Name: name}
}
