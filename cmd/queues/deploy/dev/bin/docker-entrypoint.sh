#!/bin/bash
# Starts the server. The Java module of Testcontainers runs this file by its path.
set -eu

flags=()
case ${1:-} in
dev) flags=("${@:2}") ;;
queues) exec "$@" ;;
serve)
	echo 'The queues-dev image accepts any credentials and is only for development. Run "serve" with the queues image.' >&2
	exit 2
	;;
*)
	# ElasticMQ takes Java system properties as arguments. LocalStack ignores its arguments,
	# so a working compose file may have any command.
	ignored=0
	for argument in "$@"; do
		if [[ $argument == -D* ]]; then
			export JAVA_OPTS="${JAVA_OPTS:-} $argument"
		else
			ignored=$((ignored + 1))
		fi
	done
	if [ $ignored -gt 0 ]; then
		echo "Ignoring $ignored argument(s) of the container's command, as LocalStack does." \
			'To pass flags to the server, start the command with "dev". To run another program, set the entrypoint.' >&2
	fi
	;;
esac

# Functions and hooks call this name, which otherwise needs public DNS.
if [ -w /etc/hosts ] && ! grep -q localhost.localstack.cloud /etc/hosts; then
	echo '127.0.0.1 localhost.localstack.cloud s3.localhost.localstack.cloud' >>/etc/hosts || true
fi

# Floci's hooks resolve relative paths from /app.
if [ -d /etc/floci/init ] && [ "$PWD" = /opt/code/localstack ]; then
	cd /app
fi

# Projects often pass on the host's TMPDIR, which does not exist in the container.
if [ -n "${TMPDIR:-}" ]; then
	[ -e "$TMPDIR" ] || install -d -m 1777 "$TMPDIR" 2>/dev/null || true
	[ -d "$TMPDIR" ] && [ -w "$TMPDIR" ] || unset TMPDIR
fi

# tini reaps the background jobs that hooks leave behind.
exec tini -s -- queues dev "${flags[@]}"
