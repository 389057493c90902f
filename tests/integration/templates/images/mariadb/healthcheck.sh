#!/bin/sh -e
for check; do
  case $check in
    --connect) query='select 1' ;;
    --innodb_initialized) query="select count(*) from information_schema.engines where engine = 'InnoDB'" ;;
    *) exit 1 ;;
  esac
  [ "$(mariadb -h 127.0.0.1 -u healthcheck -Ne "$query")" = 1 ]
done
