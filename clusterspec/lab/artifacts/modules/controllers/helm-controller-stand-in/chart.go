package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"time"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"github.com/fluxcd/pkg/apis/meta"
	sourcev1 "github.com/fluxcd/source-controller/api/v1"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	conditions "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

func chartOf(object *helmv2.HelmRelease) *sourcev1.HelmChart {
	return &sourcev1.HelmChart{ObjectMeta: metav1.ObjectMeta{
		Namespace: object.Spec.Chart.GetNamespace(object.Namespace),
		Name:      object.GetHelmChartName(),
	}}
}

// artifact asks source-controller for the chart, and returns what it has fetched, or else the reason.
func (r *reconciler) artifact(ctx context.Context, object *helmv2.HelmRelease) (*meta.Artifact, string, error) {
	if object.HasChartRef() {
		return r.referencedArtifact(ctx, object)
	}
	found, wanted := chartOf(object), object.Spec.Chart.Spec
	_, err := controllerutil.CreateOrUpdate(ctx, r.api, found, func() error {
		found.Labels = origin(object)
		found.Spec.Chart, found.Spec.Version = wanted.Chart, wanted.Version
		found.Spec.SourceRef.Kind, found.Spec.SourceRef.Name = wanted.SourceRef.Kind, wanted.SourceRef.Name
		found.Spec.Interval = object.Spec.Chart.GetInterval(object.Spec.Interval)
		return nil
	})
	if err != nil {
		return nil, "", err
	}
	object.Status.HelmChart = client.ObjectKeyFromObject(found).String()
	why := "it is not reconciled yet"
	ready := conditions.FindStatusCondition(found.Status.Conditions, meta.ReadyCondition)
	if ready != nil && ready.ObservedGeneration == found.Generation {
		if ready.Status == metav1.ConditionTrue && found.Status.Artifact != nil {
			return found.Status.Artifact, "", nil
		}
		why = ready.Message
	}
	return nil, fmt.Sprintf("HelmChart '%s' is not ready: %s", object.Status.HelmChart, why), nil
}

// referencedArtifact is like artifact, for a release that names an OCIRepository or a HelmChart in chartRef.
func (r *reconciler) referencedArtifact(ctx context.Context, object *helmv2.HelmRelease) (*meta.Artifact, string, error) {
	reference := object.Spec.ChartRef
	var source interface {
		client.Object
		GetArtifact() *meta.Artifact
	} = &sourcev1.OCIRepository{}
	if reference.Kind == sourcev1.HelmChartKind {
		source = &sourcev1.HelmChart{}
	}
	key := keyOf(object, reference.Namespace, reference.Name)
	if err := r.api.Get(ctx, key, source); err != nil {
		return nil, fmt.Sprintf("could not get Source object: %s", err), client.IgnoreNotFound(err)
	}
	return source.GetArtifact(), fmt.Sprintf("%s '%s' is not ready: does not have an artifact", reference.Kind, key), nil
}

func download(ctx context.Context, artifact *meta.Artifact) (*chart.Chart, error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, artifact.URL, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	archive, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if digest(archive) != artifact.Digest {
		return nil, fmt.Errorf("%s answers %s, not with the chart %s", artifact.URL, response.Status, artifact.Digest)
	}
	return loader.LoadArchive(bytes.NewReader(archive))
}

func digest(data []byte) string {
	return fmt.Sprintf("sha256:%x", sha256.Sum256(data))
}
