# The development image, which replaces LocalStack, Floci or ElasticMQ. From the repository's root:
#
#   docker build -t queues-dev -f cmd/queues/deploy/dev/Dockerfile .
#
# With --build-arg SERVER=IMAGE, the binary comes from that production image and is not compiled.
ARG SERVER=compiled

# Keep this stage identical to the one in ../Dockerfile, so that both images share one compilation.
FROM golang:1.26 AS build
RUN apt-get update && apt-get install -y --no-install-recommends musl-tools
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make dist

FROM scratch AS compiled
COPY --from=build /src/dist/root /

FROM ${SERVER} AS server

# Python is not in /opt, because some ElasticMQ projects mount a directory over it.
FROM mambaorg/micromamba:2.3.3 AS python
USER root
RUN apt-get update && apt-get install -y --no-install-recommends binutils jq
# Init scripts for LocalStack expect version 1 of the AWS CLI. MiniStack asks for a newer botocore
# than that CLI accepts, but works with this one, so pip does not install its dependencies.
RUN micromamba create -q -y -p /usr/local/lib/queues/python --override-channels -c conda-forge \
	python=3.13 pip awscli=1.44.62 boto3=1.42.72 nodejs=22.22.3 requests \
	aws-sam-translator=1.108.0 cryptography defusedxml graphql-core=3.2 hypercorn=0.18.0 pyyaml
COPY cmd/queues/deploy/dev/requirements.txt /
RUN /usr/local/lib/queues/python/bin/python -m pip install -q --no-deps --no-compile --only-binary :all: --require-hashes -r /requirements.txt
COPY cmd/queues/deploy/dev/prepare-python /
RUN bash /prepare-python /usr/local/lib/queues/python /licenses
COPY cmd/queues/deploy/dev/prepare-node /
RUN PATH=$PATH:/usr/local/lib/queues/python/bin bash /prepare-node /sdk

FROM debian:trixie-slim
RUN apt-get update \
	&& apt-get install -y --no-install-recommends ca-certificates curl jq netcat-openbsd procps tini unzip wget zip \
	&& rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY --from=python /usr/local/lib/queues/python /usr/local/lib/queues/python
COPY --from=python /licenses /usr/share/doc/queues/python
# Node looks in every parent directory of a function, for both require and import.
COPY --from=python /sdk/node_modules /node_modules
COPY cmd/queues/deploy/dev/bin /usr/local/bin
COPY cmd/queues/deploy/dev/adapter /usr/local/lib/queues/adapter
COPY cmd/queues/internal/handler/runtimes /usr/local/lib/queues/runtimes
COPY cmd/queues/deploy/dev/localstack_client /usr/local/lib/queues/python/lib/python3.13/site-packages/localstack_client
# The credentials are in boto.cfg because every other source, such as "aws configure", overrides it.
# Functions run in the group nogroup. They may not write to the working directory, because a hook or
# health check that runs "python -c" as root imports modules from there.
# The runtimes write the reason why a handler cannot be loaded to the file load-error.
RUN cd /usr/local/bin \
	&& chmod -R a+rX . ../lib/queues/adapter ../lib/queues/runtimes ../lib/queues/python/lib/python3.13/site-packages/localstack_client \
	&& ../lib/queues/python/bin/python3 -B ../lib/queues/adapter/check.py \
	&& ln -s /dev/stderr ../lib/queues/runtimes/load-error \
	&& ln -s aws awslocal \
	&& for name in python python3 pip pip3; do ln -s ../lib/queues/python/bin/$name; done \
	&& ln -s /usr/local/bin/python3 /usr/bin/python3 \
	&& printf '[Credentials]\naws_access_key_id = test\naws_secret_access_key = test\n' >/etc/boto.cfg \
	&& install -d -m 1777 /run/queues /var/lib/localstack /tmp/localstack /app/data /data /var/task \
	&& install -d -m 1757 -g nogroup /opt/code/localstack
COPY --from=server /LICENSE /NOTICES /usr/share/doc/queues/
COPY --from=server /queues /usr/local/bin/queues

LABEL org.opencontainers.image.title="Queues for development"
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/lib/queues/python/bin \
	LANG=C.UTF-8 \
	PYTHONUNBUFFERED=1 \
	QUEUES_IMAGE_MINISTACK=/usr/local/lib/queues/adapter/start.py \
	QUEUES_INSECURE=true \
	QUEUES_LISTEN=0.0.0.0 \
	QUEUES_ADMIN=0.0.0.0:9325
WORKDIR /opt/code/localstack
# The console's port, 9325, is left out so that "docker run -P" does not publish it.
EXPOSE 4566 9324
# A project's own health check inherits the options that it does not set.
HEALTHCHECK --interval=2s --timeout=10s --retries=5 --start-period=10m CMD ["localstack", "status"]
ENTRYPOINT ["docker-entrypoint.sh"]
