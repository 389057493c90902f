import { expect, test } from 'vitest';

import { hideSecrets, hideSecretsInField } from './hide-secrets.ts';

const shown = (value: unknown): string => JSON.stringify(value).replaceAll('••••••••', '*');

test.each([
  ['DB_PASSWORD', 'a\nb', '*'],
  ['DATABASE_URL', 'postgres://app:p@ss@db:5432/app', 'postgres://app:*@db:5432/app'],
  ['REDIS', 'redis://:pw@cache', 'redis://:*@cache'],
  ['DSN', 'Server=db;Password=pw', 'Server=db;Password=*'],
  ['URL', 'https://api.test/?a=1&token=t', 'https://api.test/?a=1&token=*'],
  ['DB_PASSWORD_FILE', '/run/secrets/db', '/run/secrets/db'],
  ['KEYCLOAK_URL', 'https://ada@id.test:8443/a', 'https://ada@id.test:8443/a'],
  ['TOKEN', '', ''],
])('shows the variable %s=%j as %j', (name, value, expected) => {
  expect(shown(hideSecrets(value, name))).toBe(shown(expected));
});

test.each([
  '  DB_PASSWORD: hunter2 # old\n  TZ: UTC',
  '  "DB_PASSWORD": "hunter2"\n  TZ: UTC',
  '  - DB_PASSWORD=[hunter2\n  - TZ=UTC',
  '  - "DB_PASSWORD=a: hunter2"\n  - TZ=UTC',
  '  - DB_PASSWORD=a\n    hunter2\n  - TZ=UTC',
  '  - |-\n    TLS_KEY=a\n    hunter2\n  - TZ=UTC',
  '  TLS_KEY: |\n    hunter2\n\n    a: hunter2\n  TZ: UTC',
  '  TLS_KEY:\n    hunter2\n  TZ: UTC',
  '  DB_PASSWORD: &pw hunter2\r\n  TZ: UTC',
  'environment: {TZ: UTC, DB_PASSWORD: hunter2}',
  'environment: [TZ=UTC, DB_PASSWORD=hunter2]',
  '{"TZ":"UTC","DB_PASSWORD":"hunter2"}',
  '  A: ${DB_PASSWORD:-hunter2}\n  TZ: UTC',
  '  URL: postgres://app:hunter2@db/app\n  TZ: UTC',
  'command: serve --zone UTC --requirepass hunter2',
  'command: ["UTC", "--password", "hunter2"]',
  'export TLS_KEY="a\nhunter2\nhunter2"\nTZ=UTC',
  'password = hunter2\nzone = UTC',
])('hides the secret in %j, and keeps the lines', (text) => {
  const hidden = hideSecrets(text);
  expect(hidden).not.toContain('hunter2');
  expect(hidden).toContain('UTC');
  expect(hidden.split('\n')).toHaveLength(text.split('\n').length);
});

test('keeps a file that has nothing to hide', () => {
  const text = `services:
  passbolt:
    image: passbolt:5
    secrets: [db_password]
    environment:
      - MODE=secret
      - API_KEY=
      - TOKEN=\${TOKEN:?}
      - PASSWORD=<skep:masked>
      - URL=postgres://app:\${PASSWORD}@db/app
  db:
    secrets:
      - db_password
secrets:
  db_password:
    external: true
`;
  expect(hideSecrets(text)).toBe(text);
});

test.each<[string, unknown, unknown]>([
  ['task.container.env', ['TZ=UTC', 'TLS_KEY=a\nb', 'U=a://b:c@d'], ['TZ=UTC', 'TLS_KEY=*', 'U=a://b:*@d']],
  ['task.container.args', ['--password', 'a', '--token=b', 'c'], ['--password', '*', '--token=*', 'c']],
  ['labels.api.token', 'a', '*'],
  [
    'task',
    { logDriver: { options: { 'splunk-token': 'a' } } },
    { logDriver: { options: { 'splunk-token': '*' } } },
  ],
  ['task.container.secrets', [{ secretName: 'db' }], [{ secretName: 'db' }]],
])('hides the secrets in the field %s', (path, value, expected) => {
  expect(shown(hideSecretsInField(path, value))).toBe(shown(expected));
});
