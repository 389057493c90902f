FROM shop-base
WORKDIR /app
COPY --chmod=644 shop.py .
# Debian's packages have no bytecode until they are installed.
RUN python3.11 -c 'import shop, gunicorn.app.wsgiapp, gunicorn.glogging, gunicorn.workers.gthread'
ARG VERSION
ENV VERSION=$VERSION PYTHONUNBUFFERED=1
USER nobody
# Requests that wait for the database must leave a thread for the health check.
CMD ["python3.11", "-m", "gunicorn", "--bind=:8000", "--threads=64", "--keep-alive=0", "shop:application"]
