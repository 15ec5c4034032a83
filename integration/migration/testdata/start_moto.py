"""Starts moto's server so that it handles one request at a time.

moto is not thread-safe: a delete can lose a concurrent send, and a long poll ignores the FIFO groups
that other receives have locked since it began. The tests would blame the migration for both.
When a FIFO batch times out, moto also delivers its last message before the others.
Its messages also have another SenderId than STS reports, which would keep a busy FIFO queue in pull.
"""
import threading
import time

from moto.server import DomainDispatcherApplication, create_backend_app
from moto.sqs import models
from moto.sqs.models import SQSBackend
from werkzeug.serving import run_simple

turn = threading.Condition()
moto = DomainDispatcherApplication(create_backend_app)
receive = SQSBackend.receive_message


def serve(environ, start_response):
    with turn:
        return moto(environ, start_response)


def unlock_timed_out_groups(queue):
    queue.pending_messages.difference_update([m for m in queue.pending_messages if m.visible])


def long_poll(backend, queue, count, wait_seconds, *args):
    deadline = time.monotonic() + wait_seconds
    while True:
        unlock_timed_out_groups(backend.get_queue(queue))
        messages = receive(backend, queue, count, 0, *args)
        if messages or time.monotonic() >= deadline:
            return messages
        turn.wait(0.1)


models.DEFAULT_SENDER_ID = "AKIAIOSFODNN7EXAMPLE"
SQSBackend.receive_message = long_poll
run_simple("127.0.0.1", 0, serve, threaded=True)
