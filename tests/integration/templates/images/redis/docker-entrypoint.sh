#!/bin/sh -e
chown redis:redis /data
exec su redis -c 'exec "$0" "$@"' -- "$@"
