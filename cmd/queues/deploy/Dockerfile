# From the top of the repository: docker build -t queues -f cmd/queues/deploy/Dockerfile .
FROM golang:1.26 AS build
RUN apt-get update && apt-get install -y --no-install-recommends musl-tools
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make dist

FROM scratch
COPY --from=build /src/dist/root /
COPY --from=build --chown=65532:65532 /src/dist/owned /

# The script .ci/release/image reads the lines below too: keep each on one line, in this form.
USER 65532:65532
ENV PATH=/ QUEUES_LISTEN=0.0.0.0 QUEUES_ADMIN=0.0.0.0:9325
EXPOSE 4566/tcp 9324/tcp 9325/tcp
VOLUME /data
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["/queues", "status", "--pid", "1"]
ENTRYPOINT ["/queues"]
CMD ["serve"]
