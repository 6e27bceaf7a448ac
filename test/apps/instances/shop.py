"""One instance of a small Django shop. The file that AILMENT names says what is wrong at the moment."""

import os
import random
import time
from pathlib import Path

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.urls import path

NAME = os.environ["INSTANCE"]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test")


def page(request):
    """Waits instead of computing, so that a busy machine does not decide which instance is slow."""
    ailments = Path(os.environ["AILMENT"]).read_text().split()
    seconds = random.uniform(0.05, 0.09)
    if f"slow:{request.GET.get('q')}" in ailments:
        seconds *= 5
    time.sleep(seconds + (0.4 if f"slow:{NAME}" in ailments else 0))
    has_failed = f"failing:{NAME}" in ailments and random.random() < 0.5
    return JsonResponse({"ok": not has_failed}, status=500 if has_failed else 200, headers={"X-Served-By": NAME})


urlpatterns = [path("search", page), path("catalog", page)]
application = get_wsgi_application()
