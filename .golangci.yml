# golangci-lint v2, pinned in .ci/tools.txt. Run by `make lint`.
version: "2"
run:
  build-tags: [postgres, slow, external]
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
      # Imports point toward the engine: cmd, gateway, compat, then protocol and engine.
      rules:
        protocol:
          files: ["${base-path}/protocol/**", "!$test"]
          list-mode: strict
          allow: [$gostd, queues/protocol]
        engine:
          files: ["${base-path}/engine/**", "!$test"]
          deny:
            - { pkg: queues/protocol, desc: the engine knows no API }
            - { pkg: queues/compat, desc: the engine knows no API }
            - { pkg: queues/gateway, desc: the engine knows no API }
            - { pkg: queues/cmd, desc: only cmd wires the parts together }
        compat:
          files: ["${base-path}/compat/**", "!$test"]
          deny:
            - { pkg: queues/engine/store, desc: calls reach the store through the engine }
            - { pkg: queues/gateway, desc: the gateway calls compat and not the reverse }
            - { pkg: queues/cmd, desc: only cmd wires the parts together and imports other tools' files }
        effects:
          files: ["${base-path}/compat/effects/**", "!$test"]
          deny:
            - { pkg: net/http, desc: the rules serve every API and the configuration file }
            - { pkg: queues/gateway, desc: the rules serve every API and the configuration file }
            - { pkg: queues/compat/queuefile, desc: the configuration file calls the rules and not the reverse }
        gateway:
          files: ["${base-path}/gateway/**", "!$test"]
          deny:
            - { pkg: queues/engine/store/sqlite, desc: calls reach the store through the engine }
            - { pkg: queues/engine/store/postgres, desc: calls reach the store through the engine }
            - { pkg: queues/cmd, desc: only cmd wires the parts together }
        server:
          files: ["${base-path}/cmd/queues/server/**", "!$test"]
          deny:
            - { pkg: queues/cmd/queues/dev, desc: dev and its importers extend the server through its hooks }
            - { pkg: queues/engine/testbench, desc: dev adds the test bench }
            - { pkg: queues/gateway/admin/testbench, desc: dev adds the test bench }
        product:
          files: ["!${base-path}/integration/**", "!$test", "!**/*test/**"]
          deny:
            - { pkg: queues/integration, desc: it tests the product from outside }
            - { pkg: github.com/getkin, desc: the OpenAPI validator is for tests }
        http:
          files: ["${base-path}/protocol/**", "${base-path}/engine/**", "${base-path}/compat/**", "!$test", "!**/pgtest/**"]
          deny:
            - { pkg: net/http, desc: only the gateway speaks HTTP }
        sql:
          files: ["!${base-path}/engine/store/sqlite/**", "!${base-path}/engine/store/postgres/**", "!${base-path}/integration/**", "!$test"]
          deny:
            - { pkg: database/sql, desc: only a driver speaks SQL }
        sql-libraries:
          files:
            - "!${base-path}/engine/store/sqlite/**"
            - "!${base-path}/engine/store/postgres/**"
            - "!${base-path}/integration/**"
            - "!${base-path}/cmd/queues/server/*_test.go"
            - "!${base-path}/cmd/queues/server/database.go" # parses the database's URL
            - "!${base-path}/cmd/queues/cli/backup_findings.go" # reads SQLite's error codes
          deny:
            - { pkg: github.com/jackc, desc: only a driver speaks SQL }
            - { pkg: github.com/mattn/go-sqlite3, desc: only a driver speaks SQL }
        model:
          files: ["${base-path}/engine/store/storetest/**", "!$test"]
          deny:
            - { pkg: queues/engine/store, desc: the model is the oracle and shares no code with the store }
        sdk:
          files: ["!${base-path}/integration/**", "!${base-path}/gateway/sigv4/*_test.go", "!${base-path}/cmd/queues/server/*_test.go", "!**/project/aws/*.go", "!${base-path}/gateway/upstream/*.go", "!**/queuestest/*.go", "!${base-path}/cmd/queues/bench/*.go", "!${base-path}/cmd/queues/dev/tables/request.go"]
          deny:
            - { pkg: github.com/aws, desc: the AWS SDK is for the export from AWS, upstreams, queues admin bench, signing calls to emulators, and tests of the whole server and of signatures }
        importer:
          files: ["${base-path}/cmd/queues/dev/project/**", "!$test"]
          deny:
            - { pkg: os/exec, desc: no imported file starts a program }
            - { pkg: net/http, desc: no imported file reaches the network }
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
      dot-import-whitelist: [queues/integration/internal/conformance]
    nolintlint:
      require-explanation: true
      require-specific: true
  exclusions:
    rules:
      # Wall time is right where people, files and sockets wait rather than messages.
      - path: (_test\.go|^gateway/|^cmd/|^integration/|^engine/base/polltest/|^engine/store/postgres/pgtest/|^engine/testbench/clock/|engine/clock_system\.go|/watcher\.go)
        linters: [forbidigo]
        text: engine\.Clock
      - path: ^engine/store/postgres/(clock|health|meta|pool|primary)\.go
        linters: [forbidigo]
        text: engine\.Clock
      - path: (_test\.go|^integration/|^cmd/)
        linters: [forbidigo]
        text: slog
      - path: (_test\.go|^gateway/gatewaytest/|/servertest/)
        linters: [noctx, bodyclose, errcheck, nilerr, sqlclosecheck]
formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      # Without it the module's own packages look like the standard library's.
      module-path: queues
