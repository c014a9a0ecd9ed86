from django.conf import settings
from django.core.files.base import ContentFile
from django.core.files.storage import default_storage
from django.http import HttpResponse
from django.urls import path
from django.views.static import serve

from notes.models import Note
from notes.tasks import run_batch, waiting_jobs


def respond(text=""):
    return HttpResponse(text, headers={"X-Version": settings.VERSION})


def index(request):
    return respond(" ".join(map(str, Note.objects.values_list("number", flat=True))))


def post(request, number):
    Note.objects.create(number=number)
    return respond()


def upload(request, number):
    default_storage.save(f"{number}.txt", ContentFile(request.body))
    return respond()


def job(request, number):
    with waiting_jobs() as queue:
        queue.put(number)
    return respond()


def batch(request):
    run_batch.delay()
    return respond()


urlpatterns = [path("", index), path("post/<int:number>", post), path("upload/<int:number>", upload), path("job/<int:number>", job), path("batch", batch),
               path("media/<path>", serve, {"document_root": settings.MEDIA_ROOT})]
