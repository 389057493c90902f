#!/bin/sh -e
# Runs any other command unchanged.
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  chown postgres:postgres "$PGDATA"
  chmod 700 "$PGDATA"
  exec su postgres -c "PATH=$PATH exec $0 postgres"
fi
if [ ! -f "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync --wal-segsize=1 --username="$POSTGRES_USER" --pwfile="$POSTGRES_PASSWORD_FILE" --auth=trust
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo "create database $POSTGRES_DB" | postgres --single -F postgres
fi
exec postgres -c listen_addresses=0.0.0.0 -c shared_buffers=1MB -c jit=off
