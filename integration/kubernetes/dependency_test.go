//go:build external && linux

package kubernetes

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v4"
)

const parentChart = `
apiVersion: v2
name: shop
version: 1.0.0
dependencies:
  - {name: queues, version: ">=0.0.0-0", condition: queues.enabled}
  - {name: queues, version: ">=0.0.0-0", condition: events.enabled, alias: events}
  - {name: queues, version: ">=0.0.0-0", condition: unused.enabled, alias: unused}
`

const parentValues = `
queues: {enabled: true, strict: false, secrets: {keys: k}, config: "queues: {jobs: {}}"}
events: {enabled: true, strict: false, secrets: {keys: k}}
unused: {enabled: false}
`

const parentService = `
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {app.kubernetes.io/name: shop}
`

func TestDependenciesHaveTheirOwnNamesAndLabels(t *testing.T) {
	o := newOperator(t)
	o.save("Chart.yaml", []byte(parentChart))
	o.save("values.yaml", []byte(parentValues))
	o.save("templates/service.yaml", []byte(parentService))
	manifests := o.run(`mkdir charts && cp "$CHART" charts && helm template shop .`)

	got := map[string]string{}
	for manifest := range strings.SplitSeq(manifests, "\n---\n") {
		var object struct {
			Kind     string
			Metadata struct {
				Name   string
				Labels map[string]string
			}
		}
		check(t, yaml.Unmarshal([]byte(manifest), &object))
		got[object.Kind+"/"+object.Metadata.Name] = object.Metadata.Labels["app.kubernetes.io/name"]
	}

	want := map[string]string{
		"Service/shop":               "shop",
		"Service/shop-queues":        "queues",
		"ServiceAccount/shop-queues": "queues",
		"StatefulSet/shop-queues":    "queues",
		"ConfigMap/shop-queues":      "queues",
		"Service/shop-events":        "events",
		"ServiceAccount/shop-events": "events",
		"StatefulSet/shop-events":    "events",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("objects and their name labels (-want +got):\n%s", diff)
	}
}
