package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"sync"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"github.com/fluxcd/pkg/apis/kustomize"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// Kustomize keeps its schemas in global variables.
var kustomizing sync.Mutex

// postRenderer applies the patches of a HelmRelease, and labels each object with its origin.
type postRenderer struct{ object *helmv2.HelmRelease }

func (p postRenderer) Run(rendered *bytes.Buffer) (*bytes.Buffer, error) {
	var patches []kustomize.Patch
	for _, one := range p.object.Spec.PostRenderers {
		if one.Kustomize != nil {
			patches = append(patches, one.Kustomize.Patches...)
		}
	}
	made, err := kustomized(rendered.Bytes(), map[string]any{"patches": patches, "labels": originLabels(p.object)})
	return bytes.NewBuffer(made), err
}

func originLabels(object *helmv2.HelmRelease) []any {
	return []any{map[string]any{"pairs": origin(object)}}
}

func kustomized(manifests []byte, kustomization map[string]any) ([]byte, error) {
	kustomization["resources"] = []string{"manifests.yaml"}
	text, err := json.Marshal(kustomization)
	files := filesys.MakeFsInMemory()
	err = errors.Join(err, files.WriteFile("/kustomization.yaml", text), files.WriteFile("/manifests.yaml", manifests))
	if err != nil {
		return nil, err
	}
	kustomizing.Lock()
	defer kustomizing.Unlock()
	objects, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(files, "/")
	if err != nil {
		return nil, err
	}
	return objects.AsYaml()
}
