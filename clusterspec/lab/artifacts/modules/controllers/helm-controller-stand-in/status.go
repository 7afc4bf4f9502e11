package main

import (
	"context"
	"fmt"
	"strings"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"github.com/fluxcd/pkg/apis/meta"
	release "helm.sh/helm/v4/pkg/release/v1"
	conditions "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/kustomize/kyaml/kio"
	"sigs.k8s.io/kustomize/kyaml/resid"
	"sigs.k8s.io/yaml"
)

// report writes the status of object; written is what the API has.
type report struct {
	api             client.Client
	object, written *helmv2.HelmRelease
}

func (r *report) progressing(ctx context.Context, history []*release.Release) error {
	r.object.Status.History = snapshots(history)
	inventory, err := inventoryOf(history[0])
	if err != nil {
		return err
	}
	r.object.Status.Inventory = inventory
	message := fmt.Sprintf("Running '%s' action with timeout of %s", actionOf(history[0]), r.object.GetTimeout().Duration)
	return r.write(ctx, metav1.ConditionUnknown, meta.ProgressingReason, message)
}

func (r *report) succeeded(ctx context.Context, history []*release.Release) error {
	r.object.Status.History = snapshots(history)
	inventory, err := inventoryOf(history[0])
	if err != nil {
		return err
	}
	r.object.Status.Inventory = inventory
	last, reason := r.object.Status.History[0], helmv2.UpgradeSucceededReason
	if last.Action == helmv2.ReleaseActionInstall {
		reason = helmv2.InstallSucceededReason
	}
	message := fmt.Sprintf("Helm %s succeeded for release %s with chart %s", last.Action, last.FullReleaseName(), last.VersionedChartName())
	r.set(helmv2.ReleasedCondition, metav1.ConditionTrue, reason, message)
	return r.write(ctx, metav1.ConditionTrue, reason, message)
}

func (r *report) failed(ctx context.Context, history []*release.Release, reason string, failure error) error {
	r.object.Status.History = snapshots(history)
	r.set(helmv2.ReleasedCondition, metav1.ConditionFalse, reason, failure.Error())
	return r.write(ctx, metav1.ConditionFalse, reason, failure.Error())
}

// write sets the condition Ready. The health checks of Kustomizations read Reconciling and observedGeneration.
func (r *report) write(ctx context.Context, ready metav1.ConditionStatus, reason, message string) error {
	r.set(meta.ReadyCondition, ready, reason, message)
	if ready == metav1.ConditionTrue {
		r.object.Status.ObservedGeneration = r.object.Generation
		conditions.RemoveStatusCondition(&r.object.Status.Conditions, meta.ReconcilingCondition)
	} else {
		r.set(meta.ReconcilingCondition, metav1.ConditionTrue, meta.ProgressingReason, message)
	}
	// A copy receives the answer, which may have a newer specification than the one that is being released.
	if err := r.api.Status().Patch(ctx, r.object.DeepCopy(), client.MergeFrom(r.written)); err != nil {
		return err
	}
	r.written = r.object.DeepCopy()
	return nil
}

func (r *report) set(kind string, status metav1.ConditionStatus, reason, message string) {
	conditions.SetStatusCondition(&r.object.Status.Conditions, metav1.Condition{
		Type: kind, Status: status, Reason: reason, Message: message, ObservedGeneration: r.object.Generation,
	})
}

// inventoryOf has the namespaces as the chart writes them: none for an object that relies on that of the release.
func inventoryOf(one *release.Release) (*helmv2.ResourceInventory, error) {
	objects, err := kio.FromBytes([]byte(one.Manifest))
	inventory := &helmv2.ResourceInventory{}
	for _, object := range objects {
		group, version := resid.ParseGroupVersion(object.GetApiVersion())
		id := []string{object.GetNamespace(), strings.ReplaceAll(object.GetName(), ":", "__"), group, object.GetKind()}
		inventory.Entries = append(inventory.Entries, helmv2.ResourceRef{ID: strings.Join(id, "_"), Version: version})
	}
	return inventory, err
}

func actionOf(one *release.Release) helmv2.ReleaseAction {
	if one.Version == 1 {
		return helmv2.ReleaseActionInstall
	}
	return helmv2.ReleaseActionUpgrade
}

// snapshots goes back to the previous revision that was deployed, as the product does.
func snapshots(history []*release.Release) helmv2.Snapshots {
	var found helmv2.Snapshots
	for index, one := range history {
		// They were decoded from JSON.
		values, _ := yaml.Marshal(one.Config)
		found = append(found, &helmv2.Snapshot{
			Digest:        digest([]byte(one.Manifest)),
			Name:          one.Name,
			Namespace:     one.Namespace,
			Version:       one.Version,
			Status:        one.Info.Status.String(),
			Action:        actionOf(one),
			ChartName:     one.Chart.Metadata.Name,
			ChartVersion:  one.Chart.Metadata.Version,
			AppVersion:    one.Chart.Metadata.AppVersion,
			ConfigDigest:  digest(values),
			FirstDeployed: metav1.NewTime(one.Info.FirstDeployed),
			LastDeployed:  metav1.NewTime(one.Info.LastDeployed),
		})
		if index > 0 && wasDeployed(one) {
			break
		}
	}
	return found
}
