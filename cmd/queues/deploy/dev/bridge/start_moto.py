#!/usr/local/lib/queues/python/bin/python3
"""Runs moto for the AWS services that Queues does not implement.

The server starts this file at the first request for such a service. It passes a listening socket
as file descriptor 3, its own endpoint as AWS_ENDPOINT_URL, and its account as MOTO_ACCOUNT_ID.
"""

import logging
import os
import sys

NOBODY = 65534


def deny_docker():
    """Keeps moto away from the Docker socket, which many projects mount for LocalStack.

    Otherwise anyone who can reach the port could run containers on the host through Lambda or Batch.
    """
    import docker
    import moto.settings

    def reject(*args, **kwargs):
        raise docker.errors.DockerException("moto may use Docker only if you set MOTO_ALLOW_DOCKER=1")

    docker.APIClient.__init__ = reject
    moto.settings.get_docker_host = lambda: "http://localhost"  # the original queries the socket with curl
    if os.getuid() == 0:
        try:
            os.setgroups([])
            os.setgid(NOBODY)
            os.setuid(NOBODY)
        except PermissionError:
            sys.exit('moto cannot give up root: add SETUID and SETGID to "cap_add", or set "user"')
        os.environ["HOME"] = "/nonexistent"


def only_forwarded(application):
    """Rejects requests that bypass the server's origin checks.

    If the container uses the host's network, web pages can reach moto's port. They cannot set the Via header.
    """

    def check(environ, start_response):
        if "1.1 queues-" in environ.get("HTTP_VIA", ""):
            return application(environ, start_response)
        start_response("403 Forbidden", [("Content-Type", "text/plain")])
        return [b"This port is private. Send the request to the port of Queues.\n"]

    return check


def main():
    logging.basicConfig(format="moto: %(levelname)s %(message)s")
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    # The project's profile is meant for its hooks, and may not exist yet.
    for name in ("AWS_PROFILE", "AWS_DEFAULT_PROFILE"):
        os.environ.pop(name, None)
    os.environ.setdefault("MOTO_IAM_LOAD_MANAGED_POLICIES", "true")
    os.environ.setdefault("MOTO_ALLOW_NONEXISTENT_REGION", "true")
    allows_docker = os.environ.get("MOTO_ALLOW_DOCKER") in ("1", "true")
    if not allows_docker:
        deny_docker()

    # moto reads the environment while it is imported.
    from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
    from werkzeug.serving import make_server

    import bridge
    import bucket_events
    import functions
    import like_localstack
    import limits

    bridge.install()
    bucket_events.install()
    like_localstack.install()
    functions.install(allows_docker)
    limits.install()

    def create_service(name):
        # CloudFormation imports most of moto, which takes seconds, so it is loaded on first use.
        if name == "cloudformation":
            import stacks

            stacks.install()
        app = limits.explain_errors(create_backend_app(name))
        if name in ("awslambda", "lambda", "cloudformation"):
            functions.watch_deployments(app, name)
        if name == "logs":
            app.before_request(functions.publish_output)
        return app

    make_server("127.0.0.1", 0, only_forwarded(DomainDispatcherApplication(create_service)), threaded=True, fd=3).serve_forever()


if __name__ == "__main__":
    main()
