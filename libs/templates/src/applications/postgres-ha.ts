import { DUMP_JOB } from '../backup.ts';
import { password, secret, type Template } from '../template.ts';
import { database } from '../variants.ts';

const IMAGE = 'skep-postgres-ha:17.12';

/** Returns a file as the value of a key at the given depth, with its `$` protected from Compose. */
function block(text: string, depth: number): string {
  const indent = '  '.repeat(depth + 1);
  return `|\n${text
    .trimEnd()
    .replaceAll('$', '$$$$')
    .replaceAll(/^(?=.)/gm, indent)}`;
}

const DOCKERFILE = String.raw`FROM debian:13.8-slim
RUN mkdir -p /etc/postgresql-common/createcluster.d \
 && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/patroni.conf \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      postgresql-17 patroni python3-etcd etcd-server etcd-client curl \
 && rm -rf /var/lib/apt/lists/* \
 && install -d -o postgres -g postgres -m 700 /var/lib/postgresql/data /run/postgresql /dumps \
 && install -d -o etcd -g etcd -m 700 /var/lib/etcd
ENV PATH=/usr/lib/postgresql/17/bin:$PATH LANG=C.UTF-8
`;

const PATRONI_CONFIG = `scope: postgres
etcd3:
  hosts: 1.etcd:2379,2.etcd:2379,3.etcd:2379
restapi:
  listen: 0.0.0.0:8008
bootstrap:
  # Applies only to a new cluster. Change it later with "patronictl edit-config".
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    # A commit returns when one of the standbys has it on disk, and never without a standby.
    synchronous_mode: quorum
    synchronous_mode_strict: true
    # The primary outlasts an outage of etcd, as long as it reaches all standbys.
    failsafe_mode: true
    postgresql:
      use_pg_rewind: true
      parameters:
        max_slot_wal_keep_size: 10GB
  initdb: [data-checksums, encoding: UTF8]
  post_bootstrap: member create-database
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data/17
  pgpass: /tmp/pgpass
  use_unix_socket: true
  remove_data_directory_on_rewind_failure: true
  basebackup: [checkpoint: fast]
  parameters:
    unix_socket_directories: /var/run/postgresql
  pg_hba:
    - local all postgres peer
    - host replication replicator all scram-sha-256
    - host all all all scram-sha-256
watchdog:
  mode: "off"
`;

const MEMBER_SCRIPT = String.raw`#!/bin/sh -eu
api() { path=$1; shift; curl -fs "$@" "http://127.0.0.1:8008/$path"; }

case $1 in
start)
  # Members use addresses, because a task that is stopping loses its name before it has switched over.
  address=$(getent ahostsv4 "$SLOT.member" | sed -n '1s/ .*//p')
  export PATRONI_RESTAPI_CONNECT_ADDRESS="$address:8008" PATRONI_POSTGRESQL_CONNECT_ADDRESS="$address:5432"
  export PATRONI_SUPERUSER_USERNAME=postgres PATRONI_SUPERUSER_PASSWORD="$PATRONI_RESTAPI_PASSWORD"
  export PATRONI_REPLICATION_USERNAME=replicator PATRONI_REPLICATION_PASSWORD="$PATRONI_RESTAPI_PASSWORD"
  exec patroni /etc/patroni.yml
  ;;
create-database)
  APP_PASSWORD="$(cat /run/secrets/password)" psql -v ON_ERROR_STOP=1 "$2" <<'SQL'
\getenv password APP_PASSWORD
CREATE USER app PASSWORD :'password';
CREATE DATABASE app OWNER app;
SQL
  ;;
check-role)
  if api primary -o /dev/null; then exit 0; fi
  if api 'quorum?lag=16MB' | grep -q '"replication_state": "streaming"'; then exit 3; fi
  echo 'neither the primary nor a standby that has caught up; see "patronictl list"'
  exit 1
  ;;
switch-over)
  if api primary -o /dev/null; then
    echo "user = \"$PATRONI_RESTAPI_USERNAME:$PATRONI_RESTAPI_PASSWORD\"" |
      api switchover --no-fail --fail-with-body --config - --data "{\"leader\": \"$PATRONI_NAME\"}"
  fi
  ;;
esac
`;

const ETCD_SCRIPT = String.raw`#!/bin/sh -eu
ctl() { etcdctl --endpoints 1.etcd:2379,2.etcd:2379,3.etcd:2379 "$@"; }
url=$ETCD_INITIAL_ADVERTISE_PEER_URLS

# A member without data has forgotten its votes, so it must join a running cluster as a new member.
if [ ! -d "$ETCD_DATA_DIR/member" ] && members=$(ctl member list 2>/dev/null); then
  for id in $(echo "$members" | grep -F "$url" | cut -d, -f1); do ctl member remove "$id"; done
  ctl member add "$ETCD_NAME" --peer-urls "$url"
  export ETCD_INITIAL_CLUSTER_STATE=existing
fi
exec etcd
`;

export const postgresHa: Template = database({
  name: 'postgres-ha',
  title: 'PostgreSQL with Patroni',
  category: 'database',
  keywords: ['sql', 'db', 'high availability', 'failover', 'replication', 'etcd'],
  homepage: 'https://patroni.readthedocs.io',
  about: {
    en: 'PostgreSQL on three nodes, with synchronous replication and automatic failover that loses no commit. Includes a daily dump at 03:00 UTC.',
    fr: 'PostgreSQL sur trois nœuds, avec réplication synchrone et bascule automatique sans perte de commit. Inclut un dump quotidien à 03:00 UTC.',
  },
  buildsImage: true,
  questions: [
    password('Password for the database user "app"', 'Mot de passe de l’utilisateur « app »'),
    secret('CLUSTER_PASSWORD'),
  ],
  source: `services:
  db:
    image: ${IMAGE}
    build:
      dockerfile_inline: ${block(DOCKERFILE, 3)}
    user: postgres
    command: [member, start]
    depends_on:
      etcd:
        condition: service_healthy
    environment:
      SLOT: "{{.Task.Slot}}"
      PATRONI_NAME: "db{{.Task.Slot}}"
      PATRONI_RESTAPI_USERNAME: patroni
      PATRONICTL_CONFIG_FILE: /etc/patroni.yml
    configs:
      - { source: patroni, target: /etc/patroni.yml }
      - { source: member, target: /usr/local/bin/member, mode: 0o555 }
    secrets:
      - password
      - { source: cluster_password, target: "env:PATRONI_RESTAPI_PASSWORD" }
    networks:
      default:
      cluster:
        aliases: [member]
+   ports:
+     - "$PORT:5432"
    volumes:
      - data:/var/lib/postgresql/data
    shm_size: 256m
    # Restarts a member only if Patroni hangs. Patroni itself restarts PostgreSQL.
    healthcheck:
      test: [CMD, curl, -fsS, "http://127.0.0.1:8008/liveness"]
      interval: 10s
      start_period: 1h
      start_interval: 1s
    pre_stop:
      - command: [member, switch-over]
    stop_grace_period: 2m
    deploy:
      replicas: 3
      labels:
        # Only the primary gets traffic. An update continues when the new task is a standby that has caught up.
        skep.readiness.command: '["member", "check-role"]'
        skep.readiness.standby-exit-code: "3"
        skep.readiness.interval: 1s
        skep.readiness.retries: "2"
        skep.update.deadline: 1h
        skep.peer-discovery: "true"
        skep.backup.freeze-timeout: 5s
      placement:
        max_replicas_per_node: 1

  etcd:
    image: ${IMAGE}
    user: etcd
    command: [start-etcd]
    # While etcd shuts down, it responds with an error that Patroni 4.0 does not retry, so the primary would demote
    # itself. Patroni does retry after a closed connection, and etcd has all acknowledged writes on disk.
    stop_signal: SIGKILL
    environment:
      ETCD_NAME: "etcd{{.Task.Slot}}"
      ETCD_DATA_DIR: /var/lib/etcd/data
      ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://{{.Task.Slot}}.etcd:2380"
      ETCD_ADVERTISE_CLIENT_URLS: "http://{{.Task.Slot}}.etcd:2379"
      ETCD_INITIAL_CLUSTER: etcd1=http://1.etcd:2380,etcd2=http://2.etcd:2380,etcd3=http://3.etcd:2380
      ETCD_AUTO_COMPACTION_RETENTION: 1h
      ETCD_LOG_LEVEL: warn
    configs:
      - { source: etcd, target: /usr/local/bin/start-etcd, mode: 0o555 }
    networks: [cluster]
    volumes:
      - etcd:/var/lib/etcd
    healthcheck:
      test: [CMD, curl, -fsS, "http://127.0.0.1:2379/livez"]
      interval: 10s
      start_period: 1h
      start_interval: 1s
    deploy:
      replicas: 3
      labels:
        # Passes only with a quorum.
        skep.readiness.command: '["curl", "-fsS", "http://127.0.0.1:2379/readyz"]'
        skep.peer-discovery: "true"
        skep.backup.freeze-timeout: 5s
      placement:
        max_replicas_per_node: 1

  dump:
    image: ${IMAGE}
    user: postgres
    ${DUMP_JOB}

configs:
  patroni:
    content: ${block(PATRONI_CONFIG, 2)}
  member:
    content: ${block(MEMBER_SCRIPT, 2)}
  etcd:
    content: ${block(ETCD_SCRIPT, 2)}

secrets:
  password:
    environment: PASSWORD
  cluster_password:
    environment: CLUSTER_PASSWORD

networks:
  # For replication and etcd, which has no authentication. Attach nothing else to it.
  cluster:
    internal: true

volumes:
  data:
    name: "\${COMPOSE_PROJECT_NAME}_data-{{.Task.Slot}}"
  etcd:
    name: "\${COMPOSE_PROJECT_NAME}_etcd-{{.Task.Slot}}"
  dumps:
`,
});
