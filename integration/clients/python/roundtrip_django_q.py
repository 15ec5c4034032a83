"""Django Q2, whose cluster looks up its queue and then forks one process that polls and another that deletes."""

import multiprocessing
import time
from collections.abc import Callable
from importlib.metadata import version as version_of

import django
from django.conf import settings
from django.core.management import call_command
from steps import BODY, done, same, step, version

TASKS = 10
POLL_SECONDS = 20

version(f"{version_of('django-q2')} (Django {version_of('django')})")

multiprocessing.set_start_method("fork")
settings.configure(
    SECRET_KEY="test",
    INSTALLED_APPS=["django_q"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "tasks.db", "OPTIONS": {"timeout": 60}}},
    Q_CLUSTER={
        "name": "jobs",
        "workers": 2,
        "timeout": 300,
        "retry": 600,  # a task whose message a process misreads does not return in time
        "scheduler": False,
        "sqs": {"aws_region": "us-east-1", "receive_message_wait_time_seconds": POLL_SECONDS},
    },
)
django.setup()
call_command("migrate", verbosity=0)


def await_value(what: str, read: Callable[[], object], want: object) -> None:
    """Gives up before a long poll ends, because a call that shares the poll's connection waits for that."""
    deadline = time.monotonic() + POLL_SECONDS - 3
    while read() != want and time.monotonic() < deadline:
        time.sleep(0.2)
    same(what, read(), want)


def main() -> None:
    # These modules need the settings.
    from django_q.brokers import get_broker
    from django_q.cluster import Cluster
    from django_q.models import Success
    from django_q.tasks import async_task

    cluster = Cluster()
    cluster.start()
    broker = get_broker()

    def stored_messages() -> int:
        broker.queue.reload()
        return int(broker.queue_size() + broker.lock_size())

    with step("delete-during-poll"):
        for number in range(1, TASKS + 1):
            async_task("time.sleep", 0.2, broker=broker)  # meanwhile, the next poll begins
            await_value("finished tasks", Success.objects.count, number)
            await_value("messages in the queue", stored_messages, 0)

    with step("many"):
        Success.objects.all().delete()
        for number in range(TASKS):
            async_task("builtins.str", f"{BODY}{number}", broker=broker)
        await_value("results", lambda: {task.result for task in Success.objects.all()}, {f"{BODY}{number}" for number in range(TASKS)})
        await_value("messages in the queue", stored_messages, 0)

    cluster.stop()


main()
done()
