// Command helm-controller-stand-in stands in for Flux' helm-controller, which is not available as a Go module.
//
// The API types are the product's, charts come from source-controller, and Helm itself installs them. The resource
// definition of the lab (manifests/helm_release_definition.yaml) has only fields that work here, so the API refuses others.
// Public repositories also need chartRef, valuesFrom, dependsOn and targetNamespace, which are polled instead of watched.
// It sends no events and corrects no drift. Instead of remediating a failed or interrupted revision, it repeats it
// under the same number.
package main

import (
	"context"
	"log/slog"
	"os"
	"time"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	sourcev1 "github.com/fluxcd/source-controller/api/v1"
	"github.com/go-logr/logr"
	"helm.sh/helm/v4/pkg/kube"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

// The product's names, by which the suite recognises what a HelmRelease owns.
const (
	fieldManager    = "helm-controller"
	originName      = "helm.toolkit.fluxcd.io/name"
	originNamespace = "helm.toolkit.fluxcd.io/namespace"
)

func main() {
	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stderr, nil)))
	ctrl.SetLogger(logr.FromSlogHandler(slog.Default().Handler()))
	kube.ManagedFieldsManager = fieldManager
	if err := run(); err != nil {
		slog.Error("stopped", "error", err)
		os.Exit(1)
	}
}

func run() error {
	scheme, kinds := runtime.NewScheme(), runtime.NewSchemeBuilder(corev1.AddToScheme, helmv2.AddToScheme, sourcev1.AddToScheme)
	if err := kinds.AddToScheme(scheme); err != nil {
		return err
	}
	config, err := ctrl.GetConfig()
	if err != nil {
		return err
	}
	config.UserAgent = fieldManager
	manager, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:                 scheme,
		HealthProbeBindAddress: ":9440",
		Metrics:                metrics.Options{BindAddress: "0"},
	})
	if err != nil {
		return err
	}
	if err := manager.AddHealthzCheck("ping", healthz.Ping); err != nil {
		return err
	}
	// Without the cache: an outdated status would let a forced upgrade happen twice.
	api, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return err
	}
	releases := &reconciler{api: api, config: config}
	err = ctrl.NewControllerManagedBy(manager).
		For(&helmv2.HelmRelease{}, builder.WithPredicates(predicate.Funcs{UpdateFunc: releases.changed})).
		Watches(&sourcev1.HelmChart{}, handler.EnqueueRequestsFromMapFunc(releaseOf)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: 8,
			// An API that is away at the start must not end the process.
			CacheSyncTimeout: 24 * time.Hour,
			RateLimiter:      workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](time.Second/2, 30*time.Second),
		}).
		Complete(releases)
	if err != nil {
		return err
	}
	return manager.Start(ctrl.SetupSignalHandler())
}

func origin(object *helmv2.HelmRelease) map[string]string {
	return map[string]string{originName: object.Name, originNamespace: object.Namespace}
}

func releaseOf(_ context.Context, chart client.Object) []ctrl.Request {
	labels := chart.GetLabels()
	if labels[originName] == "" {
		return nil
	}
	return []ctrl.Request{{NamespacedName: client.ObjectKey{Namespace: labels[originNamespace], Name: labels[originName]}}}
}
