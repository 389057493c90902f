import { DUMP_JOB, dumpHooks, postgresHooks } from '../backup.ts';
import { NODE, password, port, type Template } from '../template.ts';
import { database, webApplication } from '../variants.ts';

export const rustfs: Template = webApplication(
  {
    example: 's3.example.com',
    ask: {
      en: 'Domain of the S3 API (optional). The web console uses console.DOMAIN',
      fr: 'Domaine de l’API S3 (facultatif). La console web utilise console.DOMAINE',
    },
  },
  {
    name: 'rustfs',
    title: 'RustFS',
    category: 'storage',
    keywords: ['s3', 'minio', 'bucket'],
    homepage: 'https://rustfs.com',
    about: {
      en: 'S3-compatible object storage. The access key is "admin", and the web console is at /rustfs/console/.',
      fr: 'Stockage objet compatible S3. La clé d’accès est « admin » ; la console web se trouve sous /rustfs/console/.',
    },
    questions: [
      port(9000),
      port(9001, 'CONSOLE_PORT', { en: 'Web console port', fr: 'Port de la console web' }),
      NODE,
      password('Secret access key', 'Clé d’accès secrète'),
    ],
    source: `services:
  rustfs:
    image: rustfs/rustfs:1.0.4
    environment:
      RUSTFS_ACCESS_KEY: admin
      RUSTFS_SECRET_KEY_FILE: /run/secrets/secret_key
      RUSTFS_CONSOLE_ENABLE: "true"
      # An empty directory setting sends logs to the container's output.
      RUSTFS_OBS_LOG_DIRECTORY: ""
    secrets: [secret_key]
-   ports:
-     - "$PORT:9000"
-     - "$CONSOLE_PORT:9001"
    volumes:
      - data:/data
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1:9000/health"]
      interval: 15s
      start_period: 1m
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "9000"
+       skep.domain-console: console.$HTTPS_DOMAIN
+       skep.domain-console.port: "9001"
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  secret_key:
    environment: PASSWORD

volumes:
  data:
`,
  },
);

/** Unlike `SAVE`, `--rdb` does not block the server's clients. */
const REDIS_HOOKS = dumpHooks(
  ['REDISCLI_AUTH="$$(cat /run/secrets/password)" redis-cli --rdb /backup/dump.rdb'],
  ['/backup/dump.rdb'],
);

export const redis: Template = database({
  name: 'redis',
  title: 'Redis',
  category: 'database',
  keywords: ['cache', 'queue', 'key-value', 'nosql', 'db'],
  homepage: 'https://redis.io',
  about: {
    en: 'In-memory data store with persistence and password authentication.',
    fr: 'Base de données en mémoire, avec persistance et authentification par mot de passe.',
  },
  questions: [NODE, password('Password', 'Mot de passe')],
  source: `services:
  redis:
    image: redis:8.10-alpine
    entrypoint: [sh, -ec]
    # Redis reads the password from standard input ("-"), because arguments are visible in the process list.
    command:
      - |
        escaped="$$(sed 's/[\\\\"]/\\\\&/g' /run/secrets/password)"
        exec docker-entrypoint.sh redis-server - --appendonly yes <<EOF
        requirepass "$$escaped"
        EOF
    secrets: [password]
+   ports:
+     - "$PORT:6379"
    volumes:
      - data:/data
      - backup:/backup
    healthcheck:
      test: REDISCLI_AUTH="$$(cat /run/secrets/password)" redis-cli ping | grep -q PONG
      interval: 10s
      start_period: 30s
    deploy:
      labels:
        ${REDIS_HOOKS}
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  password:
    environment: PASSWORD

volumes:
  data:
  backup:
`,
});

export const postgres: Template = database({
  name: 'postgres',
  title: 'PostgreSQL',
  category: 'database',
  keywords: ['sql', 'db'],
  homepage: 'https://www.postgresql.org',
  about: {
    en: 'Relational database with a daily dump at 03:00 UTC. Dumps are kept for a week in the volume "dumps".',
    fr: 'Base de données relationnelle, avec un dump quotidien à 03:00 UTC. Les dumps sont conservés une semaine dans le volume « dumps ».',
  },
  questions: [
    NODE,
    password('Password for the database user "app"', 'Mot de passe de l’utilisateur « app »'),
  ],
  source: `services:
  db:
    image: postgres:17.12-alpine
    environment:
      POSTGRES_DB: app
      POSTGRES_USER: app
      POSTGRES_PASSWORD_FILE: /run/secrets/password
    secrets: [password]
+   ports:
+     - "$PORT:5432"
    volumes:
      - data:/var/lib/postgresql/data
      - backup:/backup
    healthcheck:
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, app]
      interval: 10s
      start_period: 1m
    deploy:
      labels:
        ${postgresHooks('app')}
      placement:
        constraints: [node.hostname == $NODE]

  dump:
    image: postgres:17.12-alpine
    # The image's stop signal is SIGINT, which the shell defers until pg_dump exits.
    stop_signal: SIGTERM
    # Replaces the anonymous volume of the image, which the job does not use.
    tmpfs: [/var/lib/postgresql/data]
    ${DUMP_JOB}
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  password:
    environment: PASSWORD

volumes:
  data:
  dumps:
  backup:
`,
});
