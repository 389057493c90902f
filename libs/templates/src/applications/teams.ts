import { dumpHooks, postgresHooks, sqliteHooks } from '../backup.ts';
import { GITEA_SETUP, N8N_SETUP } from '../first-start.ts';
import { INITIAL_PASSWORD, NODE, domain, password, port, secret, type Template } from '../template.ts';
import { webApplication } from '../variants.ts';

export const nextcloud: Template = webApplication(
  { example: 'cloud.example.com' },
  {
    name: 'nextcloud',
    title: 'Nextcloud',
    category: 'collaboration',
    keywords: ['files', 'drive', 'calendar', 'contacts'],
    homepage: 'https://nextcloud.com',
    about: {
      en: 'File sharing, calendars and contacts, with PostgreSQL. Sign in as "admin".',
      fr: 'Partage de fichiers, agendas et contacts, avec PostgreSQL. Connectez-vous avec le compte « admin ».',
    },
    questions: [
      domain('cloud.example.com'),
      port(8082),
      NODE,
      password('Admin password', 'Mot de passe admin'),
      secret('DB_PASSWORD'),
    ],
    source: `services:
  web:
    image: nextcloud:34.0-apache
    depends_on:
      db:
        condition: service_healthy
    environment:
      # Only read on the first start. To change it later: occ config:system:set trusted_domains 1 --value=NAME
-     NEXTCLOUD_TRUSTED_DOMAINS: $DOMAIN
+     NEXTCLOUD_TRUSTED_DOMAINS: $HTTPS_DOMAIN
+     OVERWRITEHOST: $HTTPS_DOMAIN
+     OVERWRITEPROTOCOL: https
+     OVERWRITECLIURL: https://$HTTPS_DOMAIN
      NEXTCLOUD_ADMIN_USER: admin
      NEXTCLOUD_ADMIN_PASSWORD_FILE: /run/secrets/admin_password
      POSTGRES_HOST: db
      POSTGRES_DB: nextcloud
      POSTGRES_USER: nextcloud
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [admin_password, db_password]
-   ports:
-     - "$PORT:80"
    volumes:
      - files:/var/www/html
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://localhost/status.php"]
      interval: 15s
      start_period: 5m
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "80"
      placement:
        constraints: [node.hostname == $NODE]

  # Background jobs, such as reminders and cleanup, every five minutes.
  cron:
    image: nextcloud:34.0-apache
    depends_on:
      web:
        condition: service_healthy
    init: true
    # The image's stop signal is meant for Apache, and PHP ignores it.
    stop_signal: SIGTERM
    user: www-data
    entrypoint: [php, -f, /var/www/html/cron.php]
+   environment:
+     OVERWRITEHOST: $HTTPS_DOMAIN
+     OVERWRITEPROTOCOL: https
+     OVERWRITECLIURL: https://$HTTPS_DOMAIN
    volumes:
      - files:/var/www/html
    deploy:
      mode: replicated-job
      labels:
        skep.schedule: "*/5 * * * *"
        # A long background job must not delay the others.
        skep.schedule.concurrency: allow
        skep.schedule.timeout: 6h
      placement:
        constraints: [node.hostname == $NODE]

  db:
    image: postgres:17.12-alpine
    environment:
      POSTGRES_DB: nextcloud
      POSTGRES_USER: nextcloud
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - db:/var/lib/postgresql/data
      - backup:/backup
    healthcheck:
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, nextcloud]
      interval: 10s
      start_period: 1m
    deploy:
      labels:
        ${postgresHooks('nextcloud')}
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  admin_password:
    environment: PASSWORD
  db_password:
    environment: DB_PASSWORD

volumes:
  files:
  db:
  backup:
`,
  },
);

export const gitea: Template = webApplication(
  { example: 'git.example.com' },
  {
    name: 'gitea',
    title: 'Gitea',
    category: 'collaboration',
    keywords: ['git', 'forge', 'code', 'github', 'gitlab'],
    homepage: 'https://about.gitea.com',
    about: {
      en: 'Git hosting with issues and code review. Sign in as "admin".',
      fr: 'Hébergement Git avec tickets et revue de code. Connectez-vous avec le compte « admin ».',
    },
    questions: [
      domain('git.example.com'),
      port(3000),
      port(2222, 'SSH_PORT', { en: 'SSH port for Git', fr: 'Port SSH pour Git' }),
      NODE,
      INITIAL_PASSWORD,
      secret('SECRET_KEY'),
    ],
    source: `services:
  gitea:
    image: gitea/gitea:28.3.0
    environment:
-     GITEA__server__DOMAIN: $DOMAIN
+     GITEA__server__DOMAIN: $HTTPS_DOMAIN
-     GITEA__server__SSH_DOMAIN: $DOMAIN
+     GITEA__server__SSH_DOMAIN: $HTTPS_DOMAIN
-     # Behind an HTTPS reverse proxy, set this to the public URL.
-     GITEA__server__ROOT_URL: http://$DOMAIN:$PORT/
+     GITEA__server__ROOT_URL: https://$HTTPS_DOMAIN/
      GITEA__server__SSH_PORT: $SSH_PORT
      GITEA__database__DB_TYPE: sqlite3
      GITEA__security__INSTALL_LOCK: "true"
      # An administrator creates the other users.
      GITEA__service__DISABLE_REGISTRATION: "true"
      # Allow webhooks to call private addresses, such as those of the managers.
      GITEA__security__ALLOWED_HOST_LIST: external,private
      GITEA__security__SECRET_KEY__FILE: /run/secrets/secret_key
    secrets: [admin_password, secret_key]
    ${GITEA_SETUP}
    ports:
-     - "$PORT:3000"
      - "$SSH_PORT:22"
    volumes:
      - data:/data
      - backup:/backup
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/healthz"]
      interval: 10s
      start_period: 1m
    deploy:
      labels:
        ${sqliteHooks('/data/gitea', 'gitea.db')}
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "3000"
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  admin_password:
    environment: PASSWORD
  secret_key:
    environment: SECRET_KEY

volumes:
  data:
  backup:
`,
  },
);

/** The command names its file by the time. Older files with such names belong to the user and stay. */
const VAULTWARDEN_HOOKS = dumpHooks(
  ['/vaultwarden backup', 'mv "$$(ls -t /data/db_*.sqlite3 | head -n 1)" /backup/db.sqlite3'],
  ['/backup/db.sqlite3'],
);

export const vaultwarden: Template = webApplication(
  { example: 'vault.example.com' },
  {
    name: 'vaultwarden',
    title: 'Vaultwarden',
    category: 'collaboration',
    keywords: ['bitwarden', 'passwords', 'vault'],
    homepage: 'https://github.com/dani-garcia/vaultwarden',
    about: {
      en: 'Password manager compatible with Bitwarden clients. Browsers require HTTPS, so set a domain or run it behind a reverse proxy. Invite users at /admin. To avoid the warning about an unhashed admin token, enter the output of "vaultwarden hash" as the password.',
      fr: 'Gestionnaire de mots de passe compatible avec les clients Bitwarden. Les navigateurs exigent HTTPS : indiquez un domaine ou placez-le derrière un reverse proxy. Invitez les utilisateurs depuis /admin. Pour éviter l’avertissement sur le jeton admin non haché, saisissez la sortie de « vaultwarden hash » comme mot de passe.',
    },
    questions: [
      domain('vault.example.com'),
      port(8083),
      NODE,
      password('Password for the /admin page', 'Mot de passe de la page /admin'),
    ],
    source: `services:
  vaultwarden:
    image: vaultwarden/server:1.37.4
    environment:
-     DOMAIN: https://$DOMAIN
+     DOMAIN: https://$HTTPS_DOMAIN
      ADMIN_TOKEN_FILE: /run/secrets/admin_token
      # Users invited at /admin can still sign up.
      SIGNUPS_ALLOWED: "false"
    secrets: [admin_token]
-   ports:
-     - "$PORT:80"
    volumes:
      - data:/data
      - backup:/backup
    healthcheck:
      test: [CMD, /healthcheck.sh]
      interval: 15s
      start_period: 30s
    deploy:
      labels:
        ${VAULTWARDEN_HOOKS}
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "80"
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  admin_token:
    environment: PASSWORD

volumes:
  data:
  backup:
`,
  },
);

export const n8n: Template = webApplication(
  { example: 'flows.example.com' },
  {
    name: 'n8n',
    title: 'n8n',
    category: 'collaboration',
    keywords: ['automation', 'workflow', 'integration'],
    homepage: 'https://n8n.io',
    about: {
      en: 'Workflow automation. Sign in as "admin@example.com", and enter your own address in the settings.',
      fr: 'Automatisation de workflows. Connectez-vous avec « admin@example.com », puis indiquez votre adresse dans les paramètres.',
    },
    questions: [domain('flows.example.com'), port(5678), NODE, INITIAL_PASSWORD],
    source: `services:
  n8n:
    image: n8nio/n8n:2.43.6
    environment:
-     N8N_HOST: $DOMAIN
+     N8N_HOST: $HTTPS_DOMAIN
-     N8N_WEBHOOK_URL: http://$DOMAIN:$PORT/
+     N8N_WEBHOOK_URL: https://$HTTPS_DOMAIN/
+     N8N_EDITOR_BASE_URL: https://$HTTPS_DOMAIN/
+     N8N_PROXY_HOPS: "1"
-     # Remove this line when n8n runs behind an HTTPS reverse proxy.
-     N8N_SECURE_COOKIE: "false"
    secrets: [admin_password]
    ${N8N_SETUP}
-   ports:
-     - "$PORT:5678"
    volumes:
      - data:/home/node/.n8n
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:5678/healthz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 15s
      start_period: 2m
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "5678"
      placement:
        constraints: [node.hostname == $NODE]

secrets:
  admin_password:
    environment: PASSWORD

volumes:
  data:
`,
  },
);
