"""Serves for a few seconds, and exits between two requests. No proxy can repeat a POST that a process has received."""
import os
import time
from select import select
from wsgiref.simple_server import make_server

from django.core.wsgi import get_wsgi_application

with make_server("", 8000, get_wsgi_application()) as server:
    server.timeout = 1
    end = time.monotonic() + 5
    while time.monotonic() < end or select([server], [], [], 0)[0]:
        server.handle_request()
os._exit(8)
