#!/bin/sh -e
[ ! -d /var/lib/mysql/mysql ] || exec mariadbd
chown mysql:mysql /var/lib/mysql
mariadb-install-db --force --skip-test-db
# Root needs its password, even on the Unix socket.
cat >/tmp/init.sql <<END
alter user root@'$MARIADB_ROOT_HOST' identified by '$(cat "$MARIADB_ROOT_PASSWORD_FILE")';
create database $MARIADB_DATABASE;
grant all on $MARIADB_DATABASE.* to $MARIADB_USER@'%' identified by '$(cat "$MARIADB_PASSWORD_FILE")';
create user healthcheck@'127.0.0.1';
END
exec mariadbd --init-file=/tmp/init.sql
