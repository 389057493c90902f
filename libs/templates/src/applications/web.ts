import { dumpHooks } from '../backup.ts';
import {
  MATOMO_INSTALLER,
  WORDPRESS_INSTALLER,
  INSTALLER_GUARD,
  installerGuardConfig,
} from '../first-start.ts';
import { NODE, domain, password, port, secret, type Template } from '../template.ts';
import { webApplication } from '../variants.ts';

export const website: Template = webApplication(
  { example: 'www.example.com' },
  {
    name: 'website',
    title: 'nginx',
    category: 'web',
    keywords: ['nginx', 'static', 'html'],
    homepage: 'https://nginx.org',
    about: {
      en: 'Web server with two replicas and a sample page that you can replace.',
      fr: 'Serveur web à deux réplicas, avec une page d’exemple à remplacer.',
    },
    questions: [port(8080)],
    source: `services:
  web:
    image: nginx:1.30-alpine
-   ports:
-     - "$PORT:80"
    configs:
      - source: page
        target: /usr/share/nginx/html/index.html
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1/"]
      interval: 10s
      start_period: 10s
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "80"
      replicas: 2
      update_config:
        order: start-first

configs:
  page:
    content: |
      <!doctype html>
      <title>It works</title>
      <h1>It works</h1>
      <p>This page is a config in the Compose file of the stack. Edit it there and redeploy.</p>
`,
  },
);

export const caddy: Template = {
  name: 'caddy',
  title: 'Caddy',
  category: 'web',
  keywords: ['proxy', 'reverse', 'https', 'tls', 'server'],
  homepage: 'https://caddyserver.com',
  about: {
    en: 'Reverse proxy with automatic HTTPS. To expose a service of another stack, attach it to the network "proxy".',
    fr: 'Reverse proxy avec HTTPS automatique. Pour exposer un service d’une autre stack, connectez-le au réseau « proxy ».',
  },
  questions: [
    domain('shop.example.com', {
      en: 'Domain name (must resolve to one of the nodes)',
      fr: 'Nom de domaine (doit pointer vers l’un des nœuds)',
    }),
    {
      name: 'UPSTREAM',
      kind: 'text',
      ask: { en: 'Upstream service and port', fr: 'Service cible et port' },
      example: 'shop_web:80',
    },
    NODE,
  ],
  source: `services:
  caddy:
    image: caddy:2.11-alpine
    ports:
      - "80:80"
      - "443:443"
      - "443:443/udp"
    configs:
      - source: caddyfile
        target: /etc/caddy/Caddyfile
    volumes:
      - data:/data
    networks: [proxy]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:2019/config/"]
      interval: 10s
      start_period: 10s
    deploy:
      placement:
        constraints: [node.hostname == $NODE]

configs:
  caddyfile:
    content: |
      $DOMAIN {
        reverse_proxy $UPSTREAM
      }

networks:
  proxy:
    name: proxy
    attachable: true

volumes:
  data:
`,
};

const mariadbHooks = (name: string): string =>
  dumpHooks(
    [
      'export MYSQL_PWD="$$(cat /run/secrets/db_password)"',
      `mariadb-dump --single-transaction --routines --events --result-file=/backup/${name}.sql ${name}`,
    ],
    [`/backup/${name}.sql`],
  );

/** Returns the `db` service of an application that needs MySQL. Root can only connect from inside the container. */
const mariadb = (name: string): string => `  db:
    image: mariadb:11.4
    environment:
      MARIADB_DATABASE: ${name}
      MARIADB_USER: ${name}
      MARIADB_PASSWORD_FILE: /run/secrets/db_password
      MARIADB_ROOT_PASSWORD_FILE: /run/secrets/db_password
      MARIADB_ROOT_HOST: localhost
    secrets: [db_password]
    volumes:
      - db:/var/lib/mysql
      - backup:/backup
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 10s
      start_period: 2m
    deploy:
      labels:
        ${mariadbHooks(name)}
      placement:
        constraints: [node.hostname == $NODE]
`;

const INSTALLER_PASSWORD = password('Password for the installer', 'Mot de passe de l’installateur');

export const wordpress: Template = webApplication(
  { example: 'blog.example.com' },
  {
    name: 'wordpress',
    title: 'WordPress',
    category: 'web',
    keywords: ['blog', 'cms', 'php'],
    homepage: 'https://wordpress.org',
    about: {
      en: 'Websites and blogs, with MariaDB. Open the installer as "admin", with the generated password.',
      fr: 'Sites et blogs, avec MariaDB. Ouvrez l’installateur avec le compte « admin » et le mot de passe généré.',
    },
    questions: [port(8081), NODE, INSTALLER_PASSWORD, secret('DB_PASSWORD')],
    source: `services:
  web:
    image: wordpress:7.1-apache
    depends_on:
      db:
        condition: service_healthy
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD_FILE: /run/secrets/db_password
+     WORDPRESS_CONFIG_EXTRA: |
+       define('WP_HOME', 'https://$HTTPS_DOMAIN');
+       define('WP_SITEURL', 'https://$HTTPS_DOMAIN');
    secrets: [db_password, installer_password]
    ${INSTALLER_GUARD}
-   ports:
-     - "$PORT:80"
    volumes:
      - site:/var/www/html
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1/wp-login.php"]
      interval: 15s
      start_period: 2m
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "80"
      placement:
        constraints: [node.hostname == $NODE]

${mariadb('wordpress')}
${installerGuardConfig(WORDPRESS_INSTALLER)}
secrets:
  installer_password:
    environment: PASSWORD
  db_password:
    environment: DB_PASSWORD

volumes:
  site:
  db:
  backup:
`,
  },
);

export const matomo: Template = webApplication(
  { example: 'analytics.example.com' },
  {
    name: 'matomo',
    title: 'Matomo',
    category: 'monitoring',
    keywords: ['analytics', 'statistics', 'visitors'],
    homepage: 'https://matomo.org',
    about: {
      en: 'Self-hosted web analytics, with MariaDB. Open the installer as "admin", with the generated password.',
      fr: 'Mesure d’audience web auto-hébergée, avec MariaDB. Ouvrez l’installateur avec le compte « admin » et le mot de passe généré.',
    },
    questions: [port(8084), NODE, INSTALLER_PASSWORD, secret('DB_PASSWORD')],
    source: `services:
  web:
    image: matomo:5.14.2-apache
    depends_on:
      db:
        condition: service_healthy
    environment:
      MATOMO_DATABASE_HOST: db
      MATOMO_DATABASE_DBNAME: matomo
      MATOMO_DATABASE_USERNAME: matomo
      MATOMO_DATABASE_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password, installer_password]
    ${INSTALLER_GUARD}
-   ports:
-     - "$PORT:80"
    volumes:
      - site:/var/www/html
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1/matomo.js"]
      interval: 15s
      start_period: 2m
    deploy:
+     labels:
+       skep.domain: $HTTPS_DOMAIN
+       skep.domain.port: "80"
      placement:
        constraints: [node.hostname == $NODE]

${mariadb('matomo')}
${installerGuardConfig(MATOMO_INSTALLER)}
secrets:
  installer_password:
    environment: PASSWORD
  db_password:
    environment: DB_PASSWORD

volumes:
  site:
  db:
  backup:
`,
  },
);
