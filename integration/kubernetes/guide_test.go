//go:build external && linux

package kubernetes

import (
	"bufio"
	"os"
	"strconv"
	"testing"
)

// The pages that the test follows.
const (
	guide   = "operate/kubernetes.md"
	recipes = "reference/helm-chart.md"
)

// client runs testdata/client in the pod of the guide's worker.
const client = "kubectl -n shop exec -i deployment/worker -- /client "

// Each step needs those before it.
func TestGuide(t *testing.T) {
	o := newOperator(t)
	o.follow(guide, "Install")
	o.follow(guide, "Connect a service")
	o.wantMessageSurvives("hello", func() {})
	o.wantNoWarning()

	o.wantMessageSurvives("outlives its pod", func() {
		o.run(`kubectl -n queues delete pod queues-0`)
		o.await(`kubectl -n queues wait --for condition=Ready pod/queues-0`)
	})

	o.follow(guide, "Change keys, certificates and queues")
	o.run(`umask 077; echo made-up > keys/client-secret`)
	o.follow(recipes, "Sign in through your provider")

	o.follow(recipes, "Scale consumers with KEDA")
	o.follow(recipes, "Monitor")
	o.run(`kubectl -n queues get servicemonitor/queues prometheusrule/queues`)
	o.wantReloads()

	o.follow(recipes, "Restrict network access")
	o.run(`kubectl -n queues get networkpolicy/queues`) // this cluster's network plugin does not enforce it
	o.wantNoWarning()

	o.wantMessageSurvives("outlives a restore", func() {
		o.run(`
			kubectl -n queues port-forward service/queues 9325 >forward.log 2>&1 &
			trap 'kill $!' EXIT
			until grep -q Forwarding forward.log; do sleep 1; done
			QUEUES_SERVER=https://localhost:9325 QUEUES_TOKEN=$(cat operator.token) SSL_CERT_FILE=ca.crt queues backup create backup.db`)
		o.run(client + "receive") // now only the backup has it
		o.follow(recipes, "Back up and restore")
	})
	o.wantNoWarning()

	o.run(`cp "$CLUSTER/tls.crt" db-ca.crt`)
	o.follow(recipes, "Run several nodes over PostgreSQL")
	o.awaitPods("1 1")
	o.wantNoWarning()
	o.run(`kubectl -n queues wait --for 'jsonpath={.status.disruptionsAllowed}=1' --timeout 5m poddisruptionbudget/queues`)

	o.underLoad(func() {
		o.follow(guide, "Upgrade")
		o.awaitPods("2 2")
	})
	o.run(`kubectl -n queues exec service/queues -- /queues admin postgres migrate`)
	o.wantNoWarning()
}

// wantMessageSurvives sends a message, and receives it after something else has happened.
func (o operator) wantMessageSurvives(body string, meanwhile func()) {
	o.t.Helper()
	o.run(client + "send " + strconv.Quote(body))
	meanwhile()
	if got := o.run(client + "receive"); got != body {
		o.t.Errorf("the client received %q, want %q", got, body)
	}
}

// wantReloads checks that the running server takes a new token and a new queue. It asks as
// the ServiceMonitor tells Prometheus to.
func (o operator) wantReloads() {
	o.t.Helper()
	const podID = `kubectl -n queues get pod queues-0 -o 'jsonpath={.metadata.uid}'`
	before := o.run(podID)

	o.save("values.yaml", []byte(`config: "queues: {jobs: {}, added: {}}\n"`))
	o.run(`helm upgrade queues "$CHART" -n queues -f values.yaml`)
	o.await(`
		address=$(kubectl -n queues get service queues -o 'jsonpath={.spec.clusterIP}')
		token=$(kubectl -n queues get secret queues-metrics -o 'jsonpath={.data.token}' | base64 -d)
		curl -fsS --cacert ca.crt --resolve "queues.queues.svc:9325:$address" --oauth2-bearer "$token" \
			https://queues.queues.svc:9325/metrics | grep 'queue="added"'`)

	if o.run(podID) != before {
		o.t.Error("a change of the configuration file replaced the pod")
	}
}

// awaitPods waits until the server's only pods have images with these tags.
func (o operator) awaitPods(tags string) {
	o.t.Helper()
	o.await(`test "$(kubectl -n queues get pods -o 'jsonpath={.items[*].spec.containers[*].image}' | sed 's/[^ ]*://g')" = "` + tags + `"`)
}

// underLoad checks that none of the worker's calls fails during a change.
func (o operator) underLoad(change func()) {
	o.t.Helper()
	load := o.command(client + "load")
	load.Stderr = os.Stderr
	input, err := load.StdinPipe()
	check(o.t, err)
	output, err := load.StdoutPipe()
	check(o.t, err)

	check(o.t, load.Start())
	lines := bufio.NewScanner(output)
	lines.Scan() // it runs

	change()

	check(o.t, input.Close())
	lines.Scan()
	check(o.t, load.Wait())
	messages, err := strconv.Atoi(lines.Text())
	check(o.t, err)
	o.t.Logf("%d messages were sent, received and deleted meanwhile", messages)
	if messages < 100 {
		o.t.Errorf("the client processed %d messages during the change, want at least 100", messages)
	}
}
