# .ci/release/build runs goreleaser, and prepares the variables and dist/stage.
# It always builds a snapshot, so a trial and a release take the same path. goreleaser publishes nothing.
version: 2
project_name: queues
dist: dist/build
snapshot:
  version_template: '{{ trimprefix .Env.VERSION "v" }}'

builds:
  - &build
    id: linux
    targets: [linux_amd64, linux_arm64]
    main: ./cmd/queues
    binary: bin/queues
    tool: .ci/release/cross/go
    mod_timestamp: "{{ .Env.SOURCE_DATE_EPOCH }}"
    flags: [-trimpath, -buildvcs=auto]
    tags: [netgo, osusergo]
    ldflags: [-s -w -linkmode external -extldflags -static]
  - <<: *build
    id: macos
    targets: [darwin_amd64, darwin_arm64]
    tags: []
    ldflags: [-s -w]
  - <<: *build
    id: windows
    targets: [windows_amd64]
    binary: queues
    tags: []
    ldflags: [-s -w]

# The tar files have the layout of /usr/local, and no entries for folders: unpacking leaves the
# owners and modes of existing folders alone.
archives:
  - &archive
    id: linux
    ids: [linux]
    name_template: &name "queues-{{ .Env.VERSION }}-{{ .Os }}-{{ .Arch }}"
    wrap_in_directory: true
    builds_info: &root { owner: root, group: root }
    files:
      - &share { src: dist/stage/share, dst: share, info: *root }
      # The modes of the checkout's files depend on its umask.
      - { src: cmd/queues/deploy/systemd/queues.*, dst: lib/systemd/system, strip_parent: true, info: &readable { <<: *root, mode: 0644 } }
      - { src: cmd/queues/deploy/systemd/sysusers.conf, dst: lib/sysusers.d/queues.conf, info: *readable }
  - <<: *archive
    id: macos
    ids: [macos]
    files: [*share]
  - <<: *archive
    id: windows
    ids: [windows]
    formats: [zip]
    files:
      - { src: dist/stage/share/doc/queues, dst: . }

nfpms:
  - ids: [linux]
    formats: [deb, rpm]
    file_name_template: *name
    description: A message queue server that speaks Amazon SQS and SNS
    homepage: &homepage "https://github.com/{{ .Env.REPOSITORY }}"
    maintainer: "{{ dir .Env.REPOSITORY }}"
    license: Apache-2.0
    section: net
    bindir: /usr # the program's name is bin/queues
    contents:
      - { src: dist/stage/queues.service, dst: /usr/lib/systemd/system/queues.service }
      - { src: cmd/queues/deploy/systemd/queues.socket, dst: /usr/lib/systemd/system/queues.socket, file_info: *readable }
      - { src: cmd/queues/deploy/systemd/sysusers.conf, dst: /usr/lib/sysusers.d/queues.conf, file_info: *readable }
      - { src: dist/stage/queues.1.gz, dst: /usr/share/man/man1/queues.1.gz }
      - { src: dist/stage/share/bash-completion/completions/queues, dst: /usr/share/bash-completion/completions/queues }
      - { src: dist/stage/share/fish/vendor_completions.d/queues.fish, dst: /usr/share/fish/vendor_completions.d/queues.fish }
      - { src: dist/stage/share/zsh/site-functions/_queues, dst: /usr/share/zsh/vendor-completions/_queues, packager: deb }
      - { src: dist/stage/share/zsh/site-functions/_queues, dst: /usr/share/zsh/site-functions/_queues, packager: rpm }
      - { src: dist/stage/share/doc/queues, dst: /usr/share/doc/queues, type: tree }
      # Slim Debian images keep only this file of a package's documents.
      - { src: dist/stage/copyright, dst: /usr/share/doc/queues/copyright, packager: deb }
    scripts:
      postinstall: cmd/queues/deploy/systemd/postinstall
      preremove: cmd/queues/deploy/systemd/preremove

sboms:
  - artifacts: archive

checksum:
  name_template: SHA256SUMS

brews:
  - ids: [linux, macos]
    description: Message queue server that speaks Amazon SQS and SNS
    homepage: *homepage
    license: Apache-2.0
    url_template: "https://github.com/{{ .Env.REPOSITORY }}/releases/download/{{ .Env.VERSION }}/{{ .ArtifactName }}"
    repository: { owner: "{{ dir .Env.REPOSITORY }}", name: homebrew-tap }
    install: prefix.install "bin", "share"
    test: assert_match version.to_s, shell_output("#{bin}/queues version")
