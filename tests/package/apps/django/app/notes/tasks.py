"""Jobs wait in a durable queue until somebody asks for a batch, so the broker always has data to lose."""
import contextlib

import celery
from django.apps import apps

app = celery.Celery()
app.config_from_object("django.conf:settings", namespace="CELERY")


@contextlib.contextmanager
def waiting_jobs():
    with app.connection() as connection, connection.SimpleQueue("waiting") as queue:
        yield queue


@app.task
def run_batch():
    with waiting_jobs() as queue, contextlib.suppress(queue.Empty):
        while True:
            message = queue.get_nowait()
            apps.get_model("notes.Note").objects.get_or_create(number=message.payload)
            message.ack()
