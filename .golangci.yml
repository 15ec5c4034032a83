# golangci-lint v2, pinned in .ci/tools.mod. Run by `make lint`.
version: "2"
run:
  build-tags: [packages, promtool, browser, postgres, pgbouncer, consumers, testbench]
linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errcheck
    - errname
    - errorlint
    - forbidigo
    - gocritic
    - godot
    - govet
    - ineffassign
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - revive
    - rowserrcheck
    - sloglint
    - sqlclosecheck
    - staticcheck
    - unconvert
    - unused
    - usetesting
  settings:
    depguard:
      # The layers: who may import whom. See ARCHITECTURE.md.
      rules:
        protocol:
          files: ["${base-path}/protocol/**", "!$test"]
          list-mode: strict
          allow: [$gostd]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        engine:
          files: ["${base-path}/engine/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/google/uuid]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        policy:
          files: ["${base-path}/engine/auth/policy/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/micahhausler/aws-iam-policy/policy]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        access:
          files: ["${base-path}/engine/auth/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/auth/policy$]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        triage:
          files: ["${base-path}/compat/filter/*.go", "${base-path}/engine/triage/internal/jsonfield/*.go", "${base-path}/engine/triage/search/*.go", "${base-path}/engine/triage/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/triage/internal/jsonfield$, queues/engine/triage/search$, github.com/google/uuid]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        subscription:
          files: ["${base-path}/engine/consumer/subscription/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/consumer$, github.com/google/uuid]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        consumer:
          files: ["${base-path}/engine/consumer/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, github.com/google/uuid]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        survey:
          files: ["${base-path}/engine/monitor/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/auth$, queues/engine/consumer$, queues/engine/monitor/diagnose$]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        openapi:
          files: ["!$test", "!${base-path}/gateway/gatewaytest/openapitest/*.go"]
          deny:
            - { pkg: github.com/getkin, desc: the validator is for tests }
            - { pkg: queues/gateway/gatewaytest/openapitest, desc: the validator is for tests }
        keyring:
          files: ["${base-path}/engine/auth/keyring/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine/auth/policy$, queues/engine/configfile$, go.yaml.in/yaml/v4]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        encryption:
          files: ["${base-path}/engine/store/encryption/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/configfile$, go.yaml.in/yaml/v4]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        secretfile:
          files: ["${base-path}/engine/configfile/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/fsnotify/fsnotify]
        codec:
          files: ["${base-path}/engine/internal/codec/*.go", "${base-path}/engine/testbench/fault/*.go", "${base-path}/engine/auth/handlekey/*.go", "${base-path}/engine/store/internal/batch/*.go", "${base-path}/engine/testbench/clock/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        history:
          files: ["${base-path}/engine/testbench/history/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/internal/codec$]
        transfer:
          files: ["${base-path}/engine/store/transfer/*.go", "!$test"]
          list-mode: strict
          allow: [queues/engine$, queues/engine/internal/codec$]
        sqlite:
          files: ["${base-path}/engine/store/sqlite/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/internal/codec$, queues/engine/store/internal/batch$, queues/engine/store/sqlite/internal/datafile$, queues/engine/store/sqlite/internal/sqlitedb$, queues/engine/store/transfer$, github.com/google/uuid, github.com/mattn/go-sqlite3]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        postgres:
          files: ["${base-path}/engine/store/postgres/*.go", "${base-path}/engine/store/postgres/internal/audit/*.go", "${base-path}/engine/store/postgres/internal/schema/*.go", "${base-path}/engine/store/internal/rules/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/internal/codec$, queues/engine/store/internal/batch$, queues/engine/store/postgres/, queues/engine/store/transfer$, github.com/google/uuid, github.com/jackc/pgx/v5]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        datafile:
          files: ["${base-path}/engine/store/sqlite/internal/datafile/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/internal/codec$, queues/engine/store/sqlite/internal/sqlitedb$, github.com/mattn/go-sqlite3, golang.org/x/sys/unix]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        sqlitedb:
          files: ["${base-path}/engine/store/sqlite/internal/sqlitedb/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/mattn/go-sqlite3]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        compat:
          files: ["${base-path}/compat/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/protocol$, queues/engine$, queues/engine/auth$, queues/engine/auth/policy$, github.com/google/uuid]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
            - { pkg: database/sql, desc: only a store speaks SQL }
        gateway:
          files: ["${base-path}/gateway/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/testbench/fault$, queues/gateway/requestlog$, queues/gateway/latency$, queues/gateway/sigv4$, github.com/google/uuid, golang.org/x/sys/unix]
          deny:
            - { pkg: database/sql, desc: only a store speaks SQL }
        doors:
          files: ["${base-path}/gateway/*/**", "!$test"]
          deny:
            - { pkg: queues/engine/store/sqlite, desc: doors do not know the store }
            - { pkg: database/sql, desc: only a store speaks SQL }
            - { pkg: queues/cmd, desc: cmd wires the doors and not the reverse }
        calls:
          files: ["${base-path}/gateway/requestlog/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/engine$, queues/engine/monitor/diagnose$]
        console:
          files: ["${base-path}/gateway/admin/console/*.go"]
          list-mode: strict
          allow: [$gostd]
        sigv4:
          files: ["${base-path}/gateway/sigv4/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd]
        sdk:
          files: ["!${base-path}/integration/**", "!${base-path}/gateway/sigv4/*_test.go", "!${base-path}/compat/queuefile/importer/aws/*.go", "!${base-path}/cmd/queues/queuestest/*.go"]
          deny:
            - { pkg: github.com/aws, desc: the AWS SDK is for the export from AWS and for tests of the whole server and of signatures }
        remote:
          files: ["${base-path}/cmd/queues/cli/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/cmd/queues/internal/procgroup$, queues/compat/queuefile/importer$, queues/compat/queuefile/importer/aws$, queues/compat/queuefile$, queues/engine$, queues/engine/consumer$, queues/engine/monitor/diagnose$, queues/engine/consumer/subscription$, queues/gateway/admin/relay$, queues/gateway/lambda$, queues/gateway/push$, github.com/alecthomas/kong, golang.org/x/sys/unix, golang.org/x/text/width]
        load:
          files: ["${base-path}/cmd/queues/loadgen/*.go", "${base-path}/cmd/queues/bench/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/cmd/queues/loadgen$, queues/gateway/latency$, golang.org/x/sys/unix]
          deny:
            - { pkg: net/http, desc: the generator makes its requests itself }
        importer:
          files: ["${base-path}/compat/queuefile/importer/**"]
          deny:
            - { pkg: os/exec, desc: scripts are read and never run }
            - { pkg: mvdan.cc/sh/v3/interp, desc: scripts are read and never run }
        prometheus:
          files: ["!${base-path}/gateway/admin/metrics/*.go"]
          deny:
            - { pkg: github.com/prometheus, desc: only gateway/admin/metrics knows Prometheus }
        assertions:
          files: ["$test"]
          deny:
            - { pkg: github.com/stretchr/testify, desc: tests use the standard library and go-cmp }
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|NewTimer|NewTicker|Tick|Sleep)$
          msg: the time of messages comes from engine.Clock
        - pattern: ^fmt\.Print(|f|ln)$
          msg: log with slog, or write to a given io.Writer
    gocritic:
      # Appending to one slice and keeping the result elsewhere is how answers
      # are built here.
      disabled-checks: [appendAssign]
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: context-as-argument
        - name: error-return
        - name: error-naming
        - name: var-naming
        - name: indent-error-flow
        - name: superfluous-else
    sloglint:
      no-global: all
      attr-only: true
      static-msg: true
      key-naming-case: snake
    staticcheck:
      # The default list, without the one that wants embedded fields unnamed.
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1008]
    nolintlint:
      require-explanation: true
      require-specific: true
  exclusions:
    rules:
      # Wall time is right where people, files and sockets wait rather than messages.
      - path: (_test\.go|^gateway/|^cmd/|^integration/|^engine/store/postgres/pgtest/|^engine/testbench/clock/|engine/systemclock\.go|engine/configfile/watcher\.go)
        linters: [forbidigo]
        text: engine\.Clock
      - path: ^engine/store/postgres/(clock|health|meta|pool)\.go
        linters: [forbidigo]
        text: engine\.Clock
      - path: (_test\.go|^integration/|^cmd/)
        linters: [forbidigo]
        text: slog
      - path: (_test\.go|^gateway/gatewaytest/)
        linters: [noctx, bodyclose, errcheck, nilerr, sqlclosecheck]
formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      # Without it the module's own packages look like the standard library's.
      module-path: queues
