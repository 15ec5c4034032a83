//go:build external && linux

package kubernetes

import (
	"strings"
	"testing"
)

// requiredValues are the values without which the chart does not render.
const requiredValues = "strict=false,secrets.keys=k,"

func TestValuesAreRendered(t *testing.T) {
	const policy = "networkPolicy.enabled=true,"
	const peers = ` from: [{"ipBlock":{"cidr":"10.0.0.0/8"}}]`
	for name, c := range map[string]struct {
		values  string
		present []string
		absent  []string
	}{
		"Defaults": {
			present: []string{"kind: ServiceAccount", `serviceAccountName: "queues"`},
			absent:  []string{"QUEUES_PUBLIC_URL", "backups", "kind: NetworkPolicy"},
		},
		"NameOverride": {
			values:  "nameOverride=broker",
			present: []string{`serviceName: "queues-broker"`, `app.kubernetes.io/name: "broker"`},
		},
		"FullnameOverride": {
			values: "fullnameOverride=broker,config=owner: shop,secrets.metrics=m,secrets.tls=t",
			present: []string{
				`kind: Service metadata: name: "broker"`,
				`serviceName: "broker"`,
				`serviceAccountName: "broker"`,
				`configMap: {name: "broker"}`,
				`service="broker"`,
				"serverName: broker.",
			},
		},
		"PublicURL": {
			values:  "publicURL=https://example.com",
			present: []string{`{name: QUEUES_PUBLIC_URL, value: "https://example.com"}`},
		},
		"Backups": {
			values:  "backups.claimName=b",
			present: []string{"{name: QUEUES_BACKUPS, value: /backups}", "{name: backups, mountPath: /backups}", `{claimName: "b"}`},
		},
		"NamedServiceAccount": {
			values:  "serviceAccount.name=other,serviceAccount.annotations.role=arn",
			present: []string{"kind: ServiceAccount metadata: annotations: role: arn", " name: other ", `serviceAccountName: "other"`},
		},
		"ExistingServiceAccount": {
			values:  "serviceAccount.name=other,serviceAccount.create=false",
			present: []string{`serviceAccountName: "other"`},
			absent:  []string{"kind: ServiceAccount"},
		},
		"PolicyWithoutPeers": {
			values:  policy,
			present: []string{`podSelector: matchLabels: app.kubernetes.io/name: "queues" app.kubernetes.io/instance: "queues" policyTypes: [Ingress]`},
			absent:  []string{"- ports:"},
		},
		"PolicyForAPI": {
			values:  policy + "networkPolicy.apiFrom[0].ipBlock.cidr=10.0.0.0/8",
			present: []string{"[{port: 9324}]" + peers},
			absent:  []string{"[{port: 9325}]"},
		},
		"PolicyForAdmin": {
			values:  policy + "networkPolicy.adminFrom[0].ipBlock.cidr=10.0.0.0/8",
			present: []string{"[{port: 9325}]" + peers},
			absent:  []string{"[{port: 9324}]"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			manifests := newOperator(t).run(`helm template queues "$CHART" --set '` + requiredValues + c.values + `'`)
			oneLine := strings.Join(strings.Fields(manifests), " ")

			for _, text := range c.present {
				if !strings.Contains(oneLine, text) {
					t.Errorf("helm template --set %q: want %q in the output:\n%s", c.values, text, manifests)
				}
			}
			for _, text := range c.absent {
				if strings.Contains(oneLine, text) {
					t.Errorf("helm template --set %q: want no %q in the output:\n%s", c.values, text, manifests)
				}
			}
		})
	}
}

func TestUnquotedOnAndOffReachTheServer(t *testing.T) {
	o := newOperator(t)
	o.save("values.yaml", []byte("env: {QUEUES_RECENT: on, QUEUES_COOLDOWNS: off, QUEUES_AUDIT_MESSAGES: true, QUEUES_SYNC: off, OTHER: true}"))

	got := o.run(`helm template queues "$CHART" -f values.yaml --set ` + requiredValues + ` |
		sed -n 's/.*{name: "\(.*\)", value: "\(.*\)"}/\1=\2/p' | xargs`)
	const want = "OTHER=true QUEUES_AUDIT_LOG=- QUEUES_AUDIT_MESSAGES=on QUEUES_COOLDOWNS=off QUEUES_RECENT=on QUEUES_SYNC=off"
	if got != want {
		t.Fatalf("the pod's variables are %q, want %q", got, want)
	}

	o.run(got + " queues serve --dry-run")
}

func TestWrongValuesAreRejected(t *testing.T) {
	o := newOperator(t)
	for values, want := range map[string]string{
		"strict=true":                            "Set secrets.keys, secrets.tls (or strict=false), secrets.encryption (or strict=false).",
		"strict=false,secrets.keys=k,replicas=2": "Set secrets.database (or replicas=1).",
		"replica=2":                              "'replica' not allowed",
		"secrets.key=k":                          "'key' not allowed",
		"publicURL=example.com":                  "does not match pattern",

		"networkPolicy.apiFrom[0].podSelector.app=worker":                             "'app' not allowed",
		requiredValues + "networkPolicy.apiFrom[0].ipBlock.cidr=10.0.0.0/8":           "need networkPolicy.enabled",
		requiredValues + "enabled=false":                                              "condition: queues.enabled",
		requiredValues + "fullnameOverride=" + strings.Repeat("a", 53):                "Set a shorter fullnameOverride",
		requiredValues + "backups.claimName=b,secrets.database=d":                     "Remove backups.claimName",
		requiredValues + "serviceAccount.create=false,serviceAccount.annotations.a=b": "need serviceAccount.create",
	} {
		out, err := o.command(`helm template queues "$CHART" --set ` + values).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("helm with the values %s returned %v and printed %q, want a failure with %q", values, err, out, want)
		}
	}
}

// The guide leaves these out.
func TestOtherValuesAreValid(t *testing.T) {
	o := newOperator(t)
	values := []string{
		"strict=false", "secrets.keys=k", "secrets.metrics=m", "monitoring.tlsConfig.serverName=n", "image.pullSecrets={p}",
		"storage.className=c", "env.QUEUES_MAX_QUEUES=1000000", "envFrom[0].secretRef.name=e",
		"podLabels.a=b", "podAnnotations.a=b", "nodeSelector.a=b", "tolerations[0].operator=Exists",
		"serviceAccount.name=s", "serviceAccount.annotations.a=b", "networkPolicy.enabled=true",
	}
	o.run(`helm lint --strict "$CHART"`)
	o.run(`helm template other "$CHART" --set '` + strings.Join(values, ",") + `' | kubectl apply --dry-run=server -f -`)
}
