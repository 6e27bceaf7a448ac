"""Keeps what Django's parsers find in each request, and serves the files of the folder in FILES."""

import json
import os

from django.conf import settings
from django.core.management import execute_from_command_line
from django.http import JsonResponse
from django.urls import path
from django.views.static import serve

seen = {}


def exact(digits):
    """JavaScript would round a long number when the test reads it."""
    return int(digits) if len(digits) < 16 else {'digits': digits}


def keep(request, source, place, rest=''):
    parsers = {
        'path': lambda: rest.split('/'),
        'query': lambda: dict(request.GET.lists()),
        'form': lambda: dict(request.POST.lists()),
        'multipart': lambda: dict(request.POST.lists()),
        'header': lambda: {name[2:].lower(): [value] for name, value in request.headers.items() if name[:2] == 'X-'},
        'body': lambda: request.body.decode().split('/'),
        'json': lambda: json.loads(request.body, parse_int=exact),
        'guarded': lambda: True,
    }
    seen.setdefault(source, {})[place] = parsers[place]()
    return JsonResponse({'access_token': 'a-token', 'token_type': 'Bearer'})


urlpatterns = [
    path('seen', lambda request: JsonResponse(seen)),
    path('files/<path>', serve, {'document_root': os.environ['FILES']}),
    path('<source>/<place>', keep),
    path('<source>/<place>/<path:rest>', keep),
]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=['127.0.0.1'], DATA_UPLOAD_MAX_NUMBER_FIELDS=None)
execute_from_command_line()
