# Building, running and testing need only Go, gcc and make. The other test suites are in .ci/check.

GO        ?= go
ARGS      ?=
# The slowest packages start first, so the others can use the CPUs while these wait.
PKG       ?= ./integration ./engine/store/sqlite ./...
# make test skips these test tools, which are not part of the product. make check STEP=test-long covers
# them.
TOOLS      = $(addprefix queues/integration/,clients compatibility internal/% mutants% noskips torture%) \
             %/openapitest %/storetest
TEST_PKG   = $(if $(filter file,$(origin PKG)),$(filter-out $(TOOLS),$(shell $(GO) list $(PKG))),$(PKG))
REF       ?=
# The baseline of make regression. make bench has a baseline only if REF is set.
RELEASE    = $(if $(REF),$(REF),$(shell git describe --tags --abbrev=0 2>/dev/null))
VERSION    = $(shell cat cmd/queues/server/VERSION)
ARCH       = $(shell $(GO) env GOARCH)
# In CI a skipped test fails, unless .ci/skips has it.
TEST       = $(GO) $(if $(CI),run ./integration/noskips,test)
# Package integration is all tests, and compiles in half the time without optimization.
UNOPTIMIZED = queues/integration=-N -l -dwarf=false
# All builds use the same flags. Otherwise SQLite would be compiled once for
# the binary and once more for the tests.
export GOFLAGS := $(filter-out -trimpath,$(shell $(GO) env GOFLAGS)) -trimpath

# Extra compiler flags for SQLite. Unlike fsync, fdatasync does not flush a file's modification time,
# which gives a single sender 20% more throughput on a journaling file system. We never read SQLite's
# memory statistics. Without these flags the server is still correct, but slower.
ifeq ($(shell uname -s),Linux)
CGO_CPPFLAGS ?= -DHAVE_FDATASYNC=1 -DSQLITE_DEFAULT_MEMSTATUS=0
export CGO_CPPFLAGS
endif

# The checks name the versions of the npm packages that they install. This date also pins those packages'
# dependencies, because npm ignores every version that was published later. Raise it to upgrade them.
check clients compatibility console-check bench: export npm_config_before = 2026-12-31

.DEFAULT_GOAL := help
.PHONY: help run dev build test lint fmt check ci ci-full console console-check clients compatibility \
        torture bench regression dist packages release publish module ci-setup

# Lists the targets that have a comment after their name.
help:
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

run: build ## build and serve, with durable data in ./data
	./bin/queues serve $(ARGS)

dev: build ## build and serve with temporary data (ARGS=--demo)
	./bin/queues dev $(ARGS)

build: ## build ./bin/queues
	$(GO) build -buildvcs=auto -o bin/queues ./cmd/queues

# A high GOGC saves the tests and the linker time. make lint runs vet.
# Go's test cache skips the packages that an edit cannot affect, unless ARGS has -shuffle or -count.
# Tests often wait, so more packages run at once than there are CPUs.
test: ## run the short tests (PKG=./engine/... for some)
	@GOGC=400 $(TEST) -vet=off -short -timeout=20m -p $$(($$(getconf _NPROCESSORS_ONLN) + 2)) \
		-gcflags='$(UNOPTIMIZED)' $(TEST_PKG) $(ARGS)

lint: ## check formatting, module files and style
	@test -z "$$(gofmt -l .)" || { gofmt -d .; exit 1; }
	$(GO) mod tidy -diff
	GO="$(GO)" .ci/golangci-lint run --allow-serial-runners

fmt: ## format the Go code
	gofmt -w .

check: ## list the other test suites, or run one (STEP=postgres)
	@GO="$(GO)" TEST="$(TEST)" UNOPTIMIZED="$(UNOPTIMIZED)" \
		BINARY_PATH="$(abspath $(or $(BINARY),bin/queues))" bash .ci/check $(STEP) $(ARGS)

ci: ## run the CI of every change; needs root on Debian
	bash .ci/run

ci-full: ## run the slow checks (ARGS="fuzz packages" for some)
	bash .ci/full $(ARGS)

console: ## serve the console's sources with live reload
	cd gateway/admin/console && $(GO) run ./bundle -server $(or $(ADMIN),http://127.0.0.1:9325) $(ARGS)

console-check: ## check the console; needs Node (ARGS=--write formats)
	bash gateway/admin/console/check $(ARGS)

clients: build ## install and test real SQS and SNS clients (ARGS=-list)
	$(GO) run ./integration/clients $(ARGS)

compatibility: ## run the conformance tests and write the compatibility report
	$(GO) run ./integration/compatibility $(if $(CLIENTS),-clients $(CLIENTS),-without-clients) $(ARGS)

torture: ## test crashes, power loss and overload (ARGS=-short)
	$(GO) run ./integration/torture $(ARGS)

bench: build ## run the benchmarks, on Linux (see integration/brokers/README.md)
	GO="$(GO)" REF="$(REF)" .ci/bench $(ARGS)

regression: build ## fail if performance is worse than at a revision (REF=main)
	@test -n "$(RELEASE)" || { echo "there is no release to compare with: say REF=revision"; exit 1; }
	GO="$(GO)" REF="$(RELEASE)" .ci/bench -regression $(ARGS)

# The linker warns of dlopen, which SQLite calls only to load extensions. We load none,
# and leaving that code out would compile SQLite a second time.
dist: ## build a static binary, an image and the chart, on Linux
	@test "$$($(GO) env GOOS)" = linux || { echo "make dist needs Linux: use make build, or cmd/queues/deploy/Dockerfile"; exit 1; }
	rm -rf dist
	.ci/release/cross/go build -buildvcs=auto -tags netgo,osusergo -ldflags "-s -w -linkmode external -extldflags -static" -o dist/queues ./cmd/queues
	$(GO) run ./cmd/pack notices linux/$(ARCH) >dist/NOTICES
	.ci/release/image dist/queues $(VERSION) $(ARCH) dist/queues-image.tar
	.ci/release/helm-chart queues $(VERSION) dist/queues-chart.tgz

packages: ## build a trial release in ./dist; needs root on Debian
	.ci/release/build

release: ## check the tag and build a release (see .ci/RELEASING.md)
	.ci/release/release

publish: ## upload the files of make release
	.ci/release/publish $(ARGS)

module: ## rename the Go module (MODULE=host/owner/name)
	.ci/release/module "$(MODULE)"

# Prepares a throwaway Debian container for make ci. Only the workflows call it.
ci-setup:
	cmd/queues/deploy/cluster/install bzip2 default-jdk-headless iproute2 maven python3-boto3 python3-pip python3-venv
	python3 -m pip install --break-system-packages 'boto3>=1.28' # Debian 12's ignores AWS_ENDPOINT_URL
	npm install --global npm@11.19.1 # Node 22's lacks trusted publishing, which the packages' tests use
	git config --global --add safe.directory "$(CURDIR)"
