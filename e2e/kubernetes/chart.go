package kubernetes

import (
	"fmt"
	"path"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"sigs.k8s.io/yaml"
)

// Render is the equivalent of `helm template`. It returns the text of each template by its path. The cluster has the given APIs
// in addition to the built-in ones.
func Render(chart, release, namespace string, values map[string]any, apis ...string) (map[string]string, error) {
	c, err := loader.Load(chart)
	if err != nil {
		return nil, err
	}
	has := common.DefaultCapabilities.Copy()
	has.APIVersions = append(has.APIVersions, apis...)
	all, err := util.ToRenderValues(c, values, common.ReleaseOptions{Name: release, Namespace: namespace, Revision: 1, IsInstall: true}, has)
	if err != nil {
		return nil, err
	}
	rendered, err := engine.Render(c, all)
	texts := make(map[string]string)
	for name, text := range rendered {
		_, name, _ = strings.Cut(name, "/templates/")
		if text = strings.TrimSpace(text); text != "" && !strings.HasPrefix(path.Base(name), "_") {
			texts[name] = text + "\n"
		}
	}
	return texts, err
}

// Objects parses rendered templates as Kubernetes does. It skips NOTES.txt.
func Objects(texts map[string]string) (*Manifests, error) {
	m := &Manifests{}
	for name, text := range texts {
		if name == "NOTES.txt" {
			continue
		}
		for _, document := range strings.Split("\n"+text, "\n---") {
			var kind struct{ APIVersion, Kind string }
			object, err := yaml.YAMLToJSONStrict([]byte(document))
			if err == nil {
				err = yaml.Unmarshal(object, &kind)
			}
			if err == nil && kind.Kind != "" {
				err = m.add(kind.APIVersion+" "+kind.Kind, object)
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w\n%s", name, err, document)
			}
		}
	}
	return m, nil
}
