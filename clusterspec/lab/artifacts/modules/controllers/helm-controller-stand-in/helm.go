package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/action"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/kube"
	anyrelease "helm.sh/helm/v4/pkg/release"
	"helm.sh/helm/v4/pkg/release/common"
	release "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage/driver"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
	kubeconfig "k8s.io/client-go/tools/clientcmd/api"
)

// inputsLabel is stored with each revision, and has the hash of everything that it was made from.
const inputsLabel = "clusterspec.lab/inputs"

func inputsOf(object *helmv2.HelmRelease, version string) string {
	name := ""
	if object.HasChartTemplate() {
		name = object.Spec.Chart.Spec.Chart
	}
	// All of it was decoded from JSON.
	inputs, _ := json.Marshal([]any{name, version, object.GetValues(), object.Spec.PostRenderers})
	// A label has at most 63 characters.
	return fmt.Sprintf("%x", sha256.Sum224(inputs))
}

// helm runs Helm's actions for one HelmRelease.
type helm struct {
	*action.Configuration
	object *helmv2.HelmRelease
}

func newHelm(config *rest.Config, object *helmv2.HelmRelease) (helm, error) {
	direct, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return helm{}, err
	}
	kinds := memory.NewMemCacheClient(direct)
	api := access{config, kinds, restmapper.NewDeferredDiscoveryRESTMapper(kinds), object.GetReleaseNamespace()}
	made := helm{action.NewConfiguration(), object}
	return made, made.Init(api, object.GetStorageNamespace(), "secret")
}

// history returns the stored revisions, the latest first.
func (h helm) history() ([]*release.Release, error) {
	stored, err := h.Releases.History(h.object.GetReleaseName())
	if err != nil && !errors.Is(err, driver.ErrReleaseNotFound) {
		return nil, err
	}
	var found []*release.Release
	for _, one := range stored {
		found = append(found, one.(*release.Release))
	}
	slices.SortFunc(found, func(a, b *release.Release) int { return b.Version - a.Version })
	return found, nil
}

// unlock lets Helm go on after an unfinished revision. There is only one controller, so nothing else works on it.
func (h helm) unlock(history []*release.Release, inputs string) ([]*release.Release, error) {
	if len(history) == 0 || wasDeployed(history[0]) {
		return history, nil
	}
	last := history[0]
	if last.Labels[inputsLabel] == inputs {
		// The repetition adopts the objects that exist already.
		_, err := h.Releases.Delete(last.Name, last.Version)
		return history[1:], err
	}
	last.SetStatus(common.StatusFailed, last.Info.Description)
	return history, h.Releases.Update(last)
}

func wasDeployed(one *release.Release) bool {
	return one.Info.Status == common.StatusDeployed || one.Info.Status == common.StatusSuperseded
}

func (h helm) install(ctx context.Context, from *chart.Chart, inputs string) error {
	// Helm does not pass the folder crds/ to a post-renderer.
	for _, definition := range from.CRDObjects() {
		labelled, err := kustomized(definition.File.Data, map[string]any{"labels": originLabels(h.object)})
		if err != nil {
			return err
		}
		definition.File.Data = labelled
	}
	install := action.NewInstall(h.Configuration)
	install.ReleaseName, install.Namespace = h.object.GetReleaseName(), h.object.GetReleaseNamespace()
	install.CreateNamespace, install.DisableHooks = h.object.GetInstall().CreateNamespace, h.object.GetInstall().DisableHooks
	install.Labels, install.PostRenderer = map[string]string{inputsLabel: inputs}, postRenderer{h.object}
	install.SkipCRDs = h.object.GetInstall().CRDs == helmv2.Skip
	install.ServerSideApply, install.ForceConflicts, install.TakeOwnership = true, true, true
	// The API server validates what is applied; its schemas would take seconds to parse.
	install.DisableOpenAPIValidation = true
	install.WaitStrategy, install.WaitForJobs = waitStrategy(h.object.GetInstall().DisableWait), true
	// Only the wait gets the context: RunWithContext would return while Helm still writes.
	install.Timeout, install.WaitOptions = h.object.GetTimeout().Duration, []kube.WaitOption{kube.WithWaitContext(ctx)}
	_, err := install.Run(from, h.object.GetValues())
	return err
}

func (h helm) upgrade(ctx context.Context, from *chart.Chart, inputs string) error {
	upgrade := action.NewUpgrade(h.Configuration)
	upgrade.Namespace, upgrade.MaxHistory, upgrade.ResetValues = h.object.GetReleaseNamespace(), h.object.GetMaxHistory(), true
	upgrade.Labels, upgrade.PostRenderer = map[string]string{inputsLabel: inputs}, postRenderer{h.object}
	upgrade.ServerSideApply, upgrade.ForceConflicts, upgrade.TakeOwnership = "true", true, true
	upgrade.DisableOpenAPIValidation = true
	upgrade.WaitStrategy, upgrade.WaitForJobs = waitStrategy(h.object.GetUpgrade().DisableWait), true
	upgrade.Timeout, upgrade.WaitOptions = h.object.GetTimeout().Duration, []kube.WaitOption{kube.WithWaitContext(ctx)}
	_, err := upgrade.Run(h.object.GetReleaseName(), from, h.object.GetValues())
	return err
}

func waitStrategy(isDisabled bool) kube.WaitStrategy {
	if isDisabled {
		return kube.HookOnlyStrategy
	}
	return kube.StatusWatcherStrategy
}

func (h helm) uninstall() error {
	if history, err := h.history(); err != nil || len(history) == 0 {
		return err
	}
	uninstall := action.NewUninstall(h.Configuration)
	uninstall.WaitStrategy, uninstall.Timeout = kube.StatusWatcherStrategy, h.object.GetTimeout().Duration
	uninstall.DeletionPropagation = "background"
	_, err := uninstall.Run(h.object.GetReleaseName())
	return err
}

// onPending has a function called when Helm has stored a new revision, before it applies the objects.
func (h helm) onPending(call func(*release.Release) error) {
	h.Releases.Driver = observed{h.Releases.Driver, call}
}

type observed struct {
	driver.Driver
	created func(*release.Release) error
}

func (o observed) Create(key string, one anyrelease.Releaser) error {
	if err := o.Driver.Create(key, one); err != nil {
		return err
	}
	return o.created(one.(*release.Release))
}

// access gives Helm the API without a kubeconfig and without a cache on disk.
type access struct {
	config    *rest.Config
	kinds     discovery.CachedDiscoveryInterface
	mapper    apimeta.RESTMapper
	namespace string
}

func (a access) ToRESTConfig() (*rest.Config, error) { return rest.CopyConfig(a.config), nil }

func (a access) ToDiscoveryClient() (discovery.CachedDiscoveryInterface, error) { return a.kinds, nil }

func (a access) ToRESTMapper() (apimeta.RESTMapper, error) { return a.mapper, nil }

func (a access) ToRawKubeConfigLoader() clientcmd.ClientConfig {
	overrides := &clientcmd.ConfigOverrides{Context: kubeconfig.Context{Namespace: a.namespace}}
	return clientcmd.NewDefaultClientConfig(kubeconfig.Config{}, overrides)
}
