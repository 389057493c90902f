/*
 * Keys of a service that keep the first visitor from becoming its administrator. A task gets no traffic until its
 * `post_start` hooks have succeeded, so a hook can complete the setup first. Each hook runs at every start.
 */

const ADMIN_PASSWORD = '/run/secrets/admin_password';

/** Returns a `post_start` key whose hook passes `script` to a program. */
function postStart(program: string, script: string, user?: string): string {
  return [
    'post_start:',
    '  - command:',
    ...program.split(' ').map((word) => `      - ${word}`),
    '      - |',
    ...script.split('\n').map((line) => `        ${line}`),
    ...(user === undefined ? [] : [`    user: ${user}`]),
  ].join('\n    ');
}

const CREATES_ADMIN =
  '# Creates the administrator of a new installation, before the task gets traffic.\n    ';

/** Gitea accepts a password only as an argument, so the first sign-in must replace it. */
export const GITEA_SETUP: string =
  CREATES_ADMIN +
  postStart(
    'sh -ec',
    `curl -fs -o /dev/null --retry 600 --retry-delay 1 --retry-all-errors http://127.0.0.1:3000/api/healthz
admins="$$(gitea admin user list --admin)"
if ! echo "$$admins" | grep -q '^[0-9]* .*@'; then
  gitea admin user create --admin --username admin --email admin@example.com \\
    --must-change-password --password "$$(cat ${ADMIN_PASSWORD})"
fi`,
    'git',
  );

/** n8n responds with plain text until it has started. */
export const N8N_SETUP: string =
  CREATES_ADMIN +
  postStart(
    'node -e',
    `const api = 'http://127.0.0.1:5678/rest';
const password = fs.readFileSync('${ADMIN_PASSWORD}', 'utf8');
(async function setUp() {
  const settings = await fetch(api + '/settings').then((reply) => reply.json()).catch(() => ({}));
  if (!settings.data) return setTimeout(setUp, 1000);
  if (settings.data.userManagement.showSetupOnFirstLoad === false) return;
  const reply = await fetch(api + '/owner/setup', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ email: 'admin@example.com', firstName: 'Admin', lastName: 'User', password }),
  });
  if (!reply.ok) throw new Error(await reply.text());
})();`,
  );

/** Uptime Kuma handles requests only after it has sent one of the two events. Its image contains the client library. */
export const UPTIME_KUMA_SETUP: string =
  CREATES_ADMIN +
  postStart(
    'node -e',
    `const password = fs.readFileSync('${ADMIN_PASSWORD}', 'utf8');
const socket = require('/app/node_modules/socket.io-client')('http://127.0.0.1:3001');
socket.onAny(async (event) => {
  if (event !== 'loginRequired' && event !== 'autoLogin') return;
  if (await socket.emitWithAck('needSetup')) {
    const { ok, msg } = await socket.emitWithAck('setup', 'admin', password);
    if (!ok) throw new Error(msg);
  }
  socket.close();
});`,
  );

const USER_FILE = '/etc/apache2/installer.htpasswd';

const REQUIRE_PASSWORD = [
  'AuthType Basic',
  'AuthName Installer',
  `AuthUserFile ${USER_FILE}`,
  'Require valid-user',
];

/** Makes Apache require the secret `installer_password` for an installer. Without the user file, it denies all access. */
export const INSTALLER_GUARD: string = `# Only the user "admin" can open the installer.
    configs:
      - source: installer
        target: /etc/apache2/conf-enabled/installer.conf
    ${postStart('sh -ec', `htpasswd -ciB ${USER_FILE} admin </run/secrets/installer_password`)}`;

/** Returns the top-level `configs` of {@link INSTALLER_GUARD}. `sections` are nested, and select the installer's requests. */
export function installerGuardConfig(sections: readonly string[]): string {
  const lines = sections.reduceRight(
    (inner, section) => [
      `<${section}>`,
      ...inner.map((line) => `  ${line}`),
      `</${section.replace(/ .*/, '')}>`,
    ],
    REQUIRE_PASSWORD,
  );
  return `configs:\n  installer:\n    content: |\n      ${lines.join('\n      ')}\n`;
}

export const WORDPRESS_INSTALLER: readonly string[] = [
  'Directory /var/www/html/wp-admin',
  'Files install.php',
];

const MATOMO_CONFIG = "'/var/www/html/config/config.ini.php'";

/** Every page of Matomo is its installer until the configuration is complete. The health check reads matomo.js. */
export const MATOMO_INSTALLER: readonly string[] = [
  `If "%{REQUEST_URI} != '/matomo.js' && !(-f ${MATOMO_CONFIG} && file(${MATOMO_CONFIG}) =~ /[[]database]/ && file(${MATOMO_CONFIG}) !~ /installation_in_progress/)"`,
];
