// Shell functions for logical dumps. They use the variables of the official images, and `notes`, `result`, `remedy` and `fail`.

/**
 * The official images initialize a new database with a temporary server that listens only on its socket, so both waits
 * end only when the server accepts network connections.
 */
const COMMON = String.raw`
setting() { eval "value=\$$1 file=\$$1_FILE"; if [ -n "$file" ]; then cat "$file"; else printf %s "$value"; fi; }
wait_for() {
  tries=0 denials=0
  until $2; do
    tries=$((tries + 1))
    [ $tries -lt 900 ] && [ $denials -lt 10 ] || fail "cannot connect to $1: $error; otherwise $remedy"
    sleep 1
  done
}
`;

/** Password hashes are original data too, so a role keeps only a password that the scrub has changed. */
const POSTGRES = String.raw`
sql() { psql -XqwAt -v ON_ERROR_STOP=1 -d template1 "$@"; }
postgres_is_ready() {
  error=$(pg_isready 2>&1) || return 1
  for user in "$PGUSER" "$(setting POSTGRES_USER)" postgres; do
    [ -n "$user" ] && error=$(sql -U "$user" -c 'SHOW listen_addresses' 2>&1) || continue
    export PGUSER="$user"
    [ -n "$error" ]
    return
  done
  denials=$((denials + 1))
  return 1
}
postgres_wait() {
  for tool in psql pg_isready pg_dump pg_dumpall; do
    command -v $tool >/dev/null || fail "the image has no $tool; $remedy"
  done
  [ -n "$PGPASSWORD" ] || export PGPASSWORD="$(setting POSTGRES_PASSWORD)"
  wait_for PostgreSQL postgres_is_ready
}
postgres_passwords() {
  sql -c "SELECT format('ALTER ROLE %I PASSWORD %L;', rolname, rolpassword), md5(rolpassword) FROM pg_authid WHERE rolpassword IS NOT NULL" -F ' -- '
}
postgres_prepare() {
  postgres_wait
  [ ! -e "$notes/passwords" ] || return 0
  sql -c "SELECT md5(rolpassword) FROM pg_authid WHERE rolpassword IS NOT NULL UNION SELECT md5('')" >"$notes/passwords.new"
  mv "$notes/passwords.new" "$notes/passwords"
}
postgres_dump() {
  postgres_wait
  mkdir "$result/postgres"
  pg_dumpall -w -l template1 --roles-only --no-role-passwords -f "$result/postgres/roles"
  postgres_passwords >"$notes/passwords.now"
  grep -vFf "$notes/passwords" "$notes/passwords.now" >"$result/postgres/passwords" || [ $? = 1 ]
  sql -c "SELECT oid, datname FROM pg_database WHERE datallowconn AND datname NOT IN ('template0', 'template1')" >"$notes/databases"
  while IFS='|' read -r oid name; do
    PGDATABASE=$name pg_dump -w --create --clean --if-exists --no-tablespaces --no-subscriptions -f "$result/postgres/$oid.sql"
  done <"$notes/databases"
}
postgres_load() {
  postgres_wait
  grep '^CREATE ROLE ' "$result/postgres/roles" | sql -v ON_ERROR_STOP=0 >/dev/null 2>&1
  grep -v '^CREATE ROLE ' "$result/postgres/roles" | sql >/dev/null
  for file in "$result"/postgres/*.sql "$result/postgres/passwords"; do sql -f "$file" >/dev/null; done
}
`;

/** The accounts are not dumped. The image creates those of the preview. */
const MYSQL = String.raw`
mysql_is_up() {
  client=$(command -v mariadb || command -v mysql) || fail "the image has no mariadb or mysql client; $remedy"
  error=$("$client" -Ne 'SELECT 1' 2>&1) || case $error in *'ERROR 200'[23]*) return 1 ;; esac
}
mysql_wait() { wait_for MySQL mysql_is_up; }
mysql_login() {
  [ -n "$1" ] || return 1
  user=$1
  export MYSQL_PWD="$2"
  error=$("$client" -u "$user" -Ne 'SELECT @@skip_networking' 2>&1)
}
mysql_is_ready() {
  mysql_is_up || return 1
  if mysql_login root "$(setting MARIADB_ROOT_PASSWORD)" || mysql_login root "$(setting MYSQL_ROOT_PASSWORD)" ||
    mysql_login root '' || mysql_login "$(setting MARIADB_USER)" "$(setting MARIADB_PASSWORD)" ||
    mysql_login "$(setting MYSQL_USER)" "$(setting MYSQL_PASSWORD)"; then
    [ "$(echo "$error" | tail -n 1)" = 0 ]
    return
  fi
  error="$error; let the scrub command set the password of root to that of the previews"
  denials=$((denials + 1))
  return 1
}
mysql_dump() {
  dump=$(command -v mariadb-dump || command -v mysqldump) || fail "the image has no mariadb-dump or mysqldump; $remedy"
  wait_for MySQL mysql_is_ready
  "$client" -u "$user" -Nre "SELECT schema_name FROM information_schema.schemata WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')" >"$notes/databases"
  set --
  while IFS= read -r name; do set -- "$@" "$name"; done <"$notes/databases"
  [ $# -gt 0 ] || fail "MySQL has no database that $user can read"
  case $("$dump" --help) in *set-gtid-purged*) set -- --set-gtid-purged=OFF "$@" ;; esac
  "$dump" -u "$user" --single-transaction --routines --events --hex-blob --no-tablespaces --add-drop-database --databases "$@" >"$result/mysql.sql"
}
mysql_load() {
  wait_for MySQL mysql_is_ready
  "$client" -u "$user" --max-allowed-packet=1G <"$result/mysql.sql"
}
`;

export const DATABASE_FUNCTIONS = COMMON + POSTGRES + MYSQL;
