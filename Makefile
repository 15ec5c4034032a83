# Everything here needs Go, gcc and make. A target that needs more says so.

GO        ?= go
ARGS      ?=
FUZZTIME  ?= 30s
# The slowest packages start first, so the others can use the CPUs while these wait.
PKG       ?= ./integration ./engine/store/sqlite ./...
# make test leaves the tests of these tools to make test-long: they test no part of the product.
TOOLS      = $(addprefix queues/integration/,bench% clients compatibility internal/% mutants% noskips stylecheck torture%) \
             %/openapitest %/storetest
TEST_PKG   = $(if $(filter file,$(origin PKG)),$(filter-out $(TOOLS),$(shell $(GO) list $(PKG))),$(PKG))
COVERFILE ?= coverage.out
REF       ?=
COUNT     ?= 8
BENCH     ?= .
# The baseline of make regression.
RELEASE    = $(if $(REF),$(REF),$(shell git describe --tags --abbrev=0 2>/dev/null))
# In CI a skipped test fails, unless .ci/skips has it.
TEST       = $(GO) $(if $(CI),run ./integration/noskips,test)
# All builds use the same flags. Otherwise SQLite would be compiled once for
# the binary and once more for the tests.
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath

# How SQLite is compiled, beside the driver's own settings. fdatasync does not flush
# a file's modification time by itself: on a journaling file system that gives a lone
# sender a fifth more throughput. We never read SQLite's memory statistics.
# Without these flags the server is still correct, but slower.
ifeq ($(shell uname -s),Linux)
CGO_CPPFLAGS ?= -DHAVE_FDATASYNC=1 -DSQLITE_DEFAULT_MEMSTATUS=0
export CGO_CPPFLAGS
endif

.DEFAULT_GOAL := help
.PHONY: help cflags run dev build dist test test-long race lint fmt fuzz bench bench-peers bench-compare regression torture soak mutants metrics-test clients cover compatibility ci ci-full

help: ## show this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

run: build ## build and serve, durably, with data in ./data (ARGS="--listen 127.0.0.1:9999")
	./bin/queues serve $(ARGS)

dev: build ## build and serve for development: temporary data, no fsync
	./bin/queues dev $(ARGS)

build: ## build ./bin/queues
	$(GO) build -buildvcs=auto -o bin/queues ./cmd/queues

# The linker warns of dlopen, which SQLite calls only to load extensions. We load none,
# and leaving that code out would compile SQLite a second time.
.PHONY: packages release publish module package-test package-check native-test module-test
VERSION = $(shell cat cmd/queues/server/VERSION)
ARCH    = $(shell $(GO) env GOARCH)
dist: ## on Linux, build a static program, an image and the Helm chart for this machine in ./dist; needs ca-certificates
	@test "$$($(GO) env GOOS)" = linux || { echo "make dist needs Linux: use make build, or cmd/queues/package/Dockerfile"; exit 1; }
	rm -rf dist
	cmd/queues/package/cross/go build -buildvcs=auto -tags netgo,osusergo -ldflags "-s -w -linkmode external -extldflags -static" -o dist/queues ./cmd/queues
	$(GO) run ./cmd/queues/package/pack notices linux/$(ARCH) >dist/NOTICES
	cmd/queues/package/image dist/queues $(VERSION) $(ARCH) dist/queues-image.tar
	cmd/queues/package/helm-chart queues $(VERSION) dist/queues-chart.tgz

packages: ## on Debian, build a trial of every file of a release in ./dist; installs cross compilers as root, and goreleaser
	cmd/queues/package/build

release: ## check the tag, Go's patch and govulncheck, then make packages; publishes nothing (REPOSITORY=owner/name)
	cmd/queues/package/release

publish: ## upload the files of make release (REPOSITORY=owner/name ARGS="github image npm pypi homebrew")
	cmd/queues/package/publish $(ARGS)

module: ## rename the Go module (MODULE=host/owner/name)
	cmd/queues/package/module "$(MODULE)"

# With -O0, SQLite compiles much faster, and there are five platforms.
package-test: export CGO_CFLAGS = -O0
package-test: ## make packages without a network, then package-check and native-test; needs root
	integration/packages/install
	unshare --net $(MAKE) packages
	$(MAKE) package-check native-test

package-check: ## install and run the packages in ./dist; needs root, and installs Debian's packages
	integration/packages/install
	PATH=$$(cmd/queues/package/tools crane actionlint) && $(TEST) -tags packages -count=1 -timeout=20m -v ./integration/packages $(ARGS)

native-test: ## run make roundtrip-test on the program in ./dist that is for this system; needs only Go
	bash integration/packages/native

module-test: ## rename the module in a copy, and test that copy
	.ci/module-test

.PHONY: platforms-test roundtrip-test
platforms-test: ## build for Windows, arm64 and macOS, and test under wine and qemu; installs Debian's packages as root (ARGS=windows)
	integration/platforms/run $(ARGS)

roundtrip-test: ## test a built program on this system, with a kill and a restore; needs only Go (BINARY=bin/queues, LAUNCHER=qemu-aarch64)
	CGO_ENABLED=0 $(GO) test -tags platforms -count=1 -v ./integration/platforms -skip MacOS \
		-binary "$(abspath $(or $(BINARY),bin/queues))" -launcher "$(LAUNCHER)" $(ARGS)

# A high GOGC saves the tests and the linker time. make lint runs vet.
# Go's test cache skips the packages that an edit cannot affect, unless ARGS has -shuffle or -count.
# Tests often wait, so more packages run at once than there are CPUs. Package integration
# is all tests, and compiles in half the time without optimization.
test: ## run the tests, the long ones in a short form (PKG=./engine/... for some)
	@GOGC=400 $(TEST) -vet=off -short -timeout=20m -p $$(($$(getconf _NPROCESSORS_ONLN) + 2)) \
		-gcflags='queues/integration=-N -l -dwarf=false' $(TEST_PKG) $(ARGS)

test-long: ## run all tests in full
	GOGC=400 $(TEST) -shuffle=on -timeout=20m $(PKG) $(ARGS)

# With -O1, SQLite compiles much faster.
race: ## run all tests in full under the race detector (ARGS=-short)
	CGO_CFLAGS=-O1 GORACE="halt_on_error=1 atexit_sleep_ms=0" $(TEST) -race -shuffle=on -count=1 -timeout=30m $(PKG) $(ARGS)

lint: ## check formatting, module files, the style and the rules in .golangci.yml
	@test -z "$$(gofmt -l .)" || { gofmt -d .; exit 1; }
	$(GO) mod tidy -diff
	$(GO) run ./integration/stylecheck
	GO="$(GO)" .ci/golangci-lint run --allow-serial-runners

fmt: ## format the code
	gofmt -w .

fuzz: ## run every fuzz target for FUZZTIME each
	@GO="$(GO)" FUZZTIME="$(FUZZTIME)" .ci/fuzz

bench: ## measure the server against a null handler, at depth and beside big jobs; fails when a target is missed (ARGS="-short -report-only")
	$(if $(filter -postgres,$(ARGS)),.ci/postgres newest) $(GO) run ./integration/bench $(ARGS)

bench-peers: ## compare the server with SQS servers from npm and Go modules under the same load (installs them in the user's cache; ARGS="-run goaws")
	$(GO) run ./integration/bench peers $(ARGS)

bench-compare: ## compare the micro-benchmarks with those of a revision (REF=main, BENCH=Decode, COUNT=8)
	@GO="$(GO)" REF="$(REF)" COUNT="$(COUNT)" BENCH="$(BENCH)" .ci/bench-compare

regression: ## compare the server's CPU, latency and memory with those of a revision, the last release unless REF says another
	@test -n "$(RELEASE)" || { echo "there is no release to compare with: say REF=revision"; exit 1; }
	$(GO) run ./integration/bench regression -ref $(RELEASE) $(ARGS)

torture: ## kill the server, cut its power, break its disk, overload it, and check its promises (ARGS="-short")
	$(GO) run ./integration/torture $(ARGS)

.PHONY: simulation
simulation: ## check push's rules for failures against 2,000 random receivers; make test runs 50 (ARGS="-seeds 10000")
	$(GO) test -count=1 ./engine/consumer -run '^TestSimulation$$' -seeds 2000 $(ARGS)

soak: ## run a mixed load for three hours and check that nothing grows (ARGS="-duration 10m")
	$(GO) run ./integration/torture -part=soak $(ARGS)

mutants: ## put 100 small faults into the code, one at a time, and list those that no test notices (ARGS="-seed REVISION -n 20")
	$(GO) run ./integration/mutants $(ARGS)

metrics-test: ## test metrics, alert rules and dashboard with promtool (unpacks Debian's into the user's cache)
	tool=$$(.ci/promtool) && PROMTOOL=$$tool $(GO) test -tags promtool -count=1 -run Promtool ./integration/metrics $(ARGS)

clients: build ## install real clients and run them against the build (ARGS="-list", ARGS="-only boto2,go-v1")
	$(GO) run ./integration/clients $(ARGS)

.PHONY: opentofu-test
opentofu-test: build ## apply, change and destroy queues and topics with OpenTofu and the AWS provider; needs micromamba to install them
	tofu=$$(.ci/opentofu) && OPENTOFU=$$tofu $(TEST) -tags opentofu -count=1 -timeout=30m -v ./integration/opentofu $(ARGS)

.PHONY: kubernetes-test
kubernetes-test: dist ## follow the Kubernetes guide in a real one-node cluster; needs micromamba, and root on Debian
	tools=$$(.ci/kubernetes) && KUBERNETES_TOOLS=$$tools .ci/postgres newest \
		$(TEST) -tags kubernetes -count=1 -timeout=40m -v ./integration/kubernetes $(ARGS)

.PHONY: forwarding-test
forwarding-test: build ## run a project with SeaweedFS and dynalite behind --forward; needs micromamba and npm to install them
	tools=$$(.ci/emulators) && EMULATORS=$$tools $(TEST) -tags forwarding -count=1 -v ./integration/forwarding $(ARGS)

.PHONY: migration-test aws-test
migration-test: build ## switch queues between two servers under load, with faults and kills; installs PostgreSQL, and needs npm (ARGS=-short)
	other=$$(.ci/local-aws-sqs) && LOCAL_AWS_SQS=$$other .ci/postgres newest \
		$(TEST) -tags migration -count=1 -parallel 64 -timeout=30m -v ./integration/migration -skip TestAWS $(ARGS)

aws-test: build ## move two new queues from real SQS and back, with your AWS credentials and region; deletes them afterwards
	$(TEST) -tags migration -count=1 -timeout=40m -v ./integration/migration -run TestAWS -aws

.PHONY: consumers-test
consumers-test: build ## run real Lambda functions and the recipes for push receivers; needs Node, Python with boto3 1.28 or newer, and g++
	ric=$$(.ci/lambda-ric) && LAMBDA_RIC=$$ric $(TEST) -tags consumers -count=1 -parallel 32 ./integration/consumers $(ARGS)

.PHONY: testbench-test
testbench-test: build ## run users' test suites against the test bench; needs Node, a JDK, pytest and boto3 (installs the last two as root)
	python=$$(.ci/pytest) && QUEUES_TEST_PYTHON=$$python $(TEST) -tags testbench -count=1 -parallel 32 ./integration/testbench $(ARGS)

.PHONY: postgres-test postgres-all cluster-example
postgres-test: build ## test the PostgreSQL store in a short form, over servers that it installs and starts (ARGS="suite race" for some parts)
	GO="$(GO)" TEST="$(TEST)" .ci/postgres-test short $(ARGS)

postgres-all: build ## run postgres-test in full, plus real clients, pgbouncer and the cluster example; needs root and Debian's packages
	GO="$(GO)" TEST="$(TEST)" .ci/postgres-test full $(ARGS)

cluster-example: build ## fail over two nodes behind HAProxy, over Patroni and etcd; installs Debian's packages as root
	cmd/queues/package/cluster/install
	cmd/queues/package/cluster/run bin/queues

.PHONY: schema-test
schema-test: build ## check the queues file's JSON Schema with an editor's language server; needs Node
	.ci/schema-test

.PHONY: console console-check console-test console-demo
console: ## serve the console's sources over a running server, and reload when they change (ADMIN=http://127.0.0.1:9325)
	cd gateway/admin/console && $(GO) run ./bundle -server $(or $(ADMIN),http://127.0.0.1:9325) $(ARGS)

console-check: ## check the console's formatting and types, and run its unit tests; needs Node (ARGS=--write formats)
	bash gateway/admin/console/check $(ARGS)

console-test: build ## test the console in Chromium, which it installs as root (ARGS="-run Shop -screenshots")
	GO="$(GO)" bash integration/console/run $(ARGS)

console-demo: build ## serve the console over a made-up shop whose queues are in trouble
	./bin/queues dev --demo $(ARGS)

cover: ## show test coverage by package
	$(GO) test -coverpkg=./... -coverprofile=$(COVERFILE) ./...
	$(GO) tool cover -func=$(COVERFILE) | tail -1

compatibility: ## run the SQS and SNS compatibility tests and write COMPATIBILITY.md (CLIENTS=results of make clients)
	$(GO) run ./integration/compatibility $(if $(CLIENTS),-clients $(CLIENTS),-without-clients) $(ARGS)

.PHONY: ci-setup
ci-setup: ## prepare a throwaway Debian container for make ci: a JDK, Python's packages, and git's trust in this checkout
	cmd/queues/package/cluster/install bzip2 default-jdk-headless python3-boto3 python3-pip python3-venv
	python3 -m pip install --break-system-packages 'boto3>=1.28' # Debian 12's ignores AWS_ENDPOINT_URL
	git config --global --add safe.directory "$(CURDIR)"

ci: ## run the CI of every change
	bash .ci/run

ci-full: ## run the checks that are too slow for make ci (ARGS="fuzz packages" for some parts)
	bash .ci/full $(ARGS)

# For .ci/steps, which calls go by itself too.
cflags:
	$(info $(CGO_CPPFLAGS)) @:
