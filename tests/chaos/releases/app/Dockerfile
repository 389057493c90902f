ARG BASE
FROM $BASE
# Debian's packages have no bytecode until they are installed.
RUN python3.11 -c 'import django.core.wsgi, django.core.management.commands.migrate, django.db.backends.postgresql.base, \
  gunicorn.app.wsgiapp, gunicorn.glogging, gunicorn.workers.sync'
WORKDIR /app
COPY --chmod=755 shop shop
ENV DJANGO_SETTINGS_MODULE=shop.settings PYTHONUNBUFFERED=1
USER nobody
