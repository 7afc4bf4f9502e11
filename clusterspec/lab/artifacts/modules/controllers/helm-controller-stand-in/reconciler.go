package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"sync"
	"time"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"github.com/fluxcd/pkg/apis/meta"
	"helm.sh/helm/v4/pkg/release/common"
	release "helm.sh/helm/v4/pkg/release/v1"
	conditions "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/event"
)

type reconciler struct {
	api    client.Client
	config *rest.Config
	// For each HelmRelease that is being reconciled, the function that interrupts this.
	running sync.Map
}

// changed ignores updates of the status. A correction or a deletion need not wait for the timeout of a bad release.
func (r *reconciler) changed(update event.UpdateEvent) bool {
	before, now := update.ObjectOld, update.ObjectNew
	if before.GetGeneration() == now.GetGeneration() && before.GetUID() == now.GetUID() {
		return !maps.Equal(before.GetAnnotations(), now.GetAnnotations())
	}
	if interrupt, found := r.running.Load(client.ObjectKeyFromObject(now)); found {
		interrupt.(context.CancelFunc)()
	}
	return true
}

func (r *reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	r.running.Store(request.NamespacedName, interrupt)
	defer r.running.Delete(request.NamespacedName)

	object := &helmv2.HelmRelease{}
	if err := r.api.Get(ctx, request.NamespacedName, object); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if !object.DeletionTimestamp.IsZero() {
		return ctrl.Result{}, r.remove(ctx, object)
	}
	if err := r.finalizer(ctx, object, controllerutil.AddFinalizer); err != nil || object.Spec.Suspend {
		return ctrl.Result{}, err
	}
	if err := r.converge(ctx, object); err != nil {
		return ctrl.Result{}, err
	}
	if object.HasChartRef() || len(object.Spec.DependsOn)+len(object.Spec.ValuesFrom) > 0 {
		if !conditions.IsStatusConditionTrue(object.Status.Conditions, meta.ReadyCondition) {
			return ctrl.Result{RequeueAfter: 2 * time.Second}, nil
		}
	}
	return ctrl.Result{RequeueAfter: object.Spec.Interval.Duration}, nil
}

func (r *reconciler) finalizer(ctx context.Context, object *helmv2.HelmRelease, change func(client.Object, string) bool) error {
	before := object.DeepCopy()
	if !change(object, helmv2.HelmReleaseFinalizer) {
		return nil
	}
	return r.api.Patch(ctx, object, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}

// remove leaves a suspended release installed, as the product does.
func (r *reconciler) remove(ctx context.Context, object *helmv2.HelmRelease) error {
	if !object.Spec.Suspend {
		helm, err := newHelm(r.config, object)
		if err != nil {
			return err
		}
		if err := helm.uninstall(); err != nil {
			return err
		}
		if object.HasChartTemplate() {
			if err := r.api.Delete(ctx, chartOf(object)); client.IgnoreNotFound(err) != nil {
				return err
			}
		}
	}
	return r.finalizer(ctx, object, controllerutil.RemoveFinalizer)
}

// converge decides by Helm's storage alone, so a lost update of the status causes no revision.
func (r *reconciler) converge(ctx context.Context, object *helmv2.HelmRelease) error {
	unresolved := r.resolveValues(ctx, object)
	status := &report{api: r.api, object: object, written: object.DeepCopy()}
	if err := r.checkDependencies(ctx, object); err != nil {
		return status.write(ctx, metav1.ConditionFalse, meta.DependencyNotReadyReason, err.Error())
	}
	if unresolved != nil {
		return status.write(ctx, metav1.ConditionFalse, "ValuesError", unresolved.Error())
	}
	artifact, why, err := r.artifact(ctx, object)
	if err != nil {
		return err
	}
	if artifact == nil {
		// A restarted source-controller fetches every chart again; what is installed stays Ready meanwhile.
		ready := conditions.FindStatusCondition(object.Status.Conditions, meta.ReadyCondition)
		if ready != nil && ready.Status == metav1.ConditionTrue && ready.ObservedGeneration == object.Generation {
			return nil
		}
		return status.write(ctx, metav1.ConditionFalse, "SourceNotReady", why)
	}
	helm, err := newHelm(r.config, object)
	if err != nil {
		return err
	}
	history, err := helm.history()
	if err != nil {
		return err
	}
	inputs := inputsOf(object, artifact.Revision)
	forced := helmv2.ShouldHandleForceRequest(object)
	object.Status.LastHandledReconcileAt = object.Annotations[meta.ReconcileRequestAnnotation]
	object.Status.LastAttemptedRevision = artifact.Revision
	if !forced && isDeployed(history, inputs) {
		return status.succeeded(ctx, history)
	}

	// The next release may be days away, and this one needs several times the memory of the idle process.
	defer debug.FreeOSMemory()
	chart, err := download(ctx, artifact)
	if err != nil {
		return errors.Join(err, status.write(ctx, metav1.ConditionFalse, helmv2.ArtifactFailedReason, err.Error()))
	}
	if history, err = helm.unlock(history, inputs); err != nil {
		return err
	}
	act, failed := helm.upgrade, helmv2.UpgradeFailedReason
	if len(history) == 0 {
		act, failed = helm.install, helmv2.InstallFailedReason
	}
	helm.onPending(func(pending *release.Release) error {
		return status.progressing(ctx, append([]*release.Release{pending}, history...))
	})
	failure := act(ctx, chart, inputs)
	if history, err = helm.history(); err != nil {
		return errors.Join(failure, err)
	}
	if failure == nil && !isDeployed(history, inputs) {
		// Helm only logs it.
		failure = fmt.Errorf("the result of release %s was not stored", object.GetReleaseName())
	}
	if failure != nil {
		return errors.Join(failure, status.failed(ctx, history, failed, failure))
	}
	ctrl.LoggerFrom(ctx).Info("released", "revision", history[0].Version)
	return status.succeeded(ctx, history)
}

func isDeployed(history []*release.Release, inputs string) bool {
	return len(history) > 0 && history[0].Info.Status == common.StatusDeployed && history[0].Labels[inputsLabel] == inputs
}
