import { expect, test } from 'vitest';

import { exportStack } from '../export/export-stack.ts';
import { parseStack, type StackSpecs } from '../parse-stack.ts';
import { completionsAt, keyAt, suggestKeys } from '../shape/key-tree.ts';

const web = (settings: string, more = ''): string =>
  `services:\n  web:\n    image: web\n    x-skep: ${settings}\n    ${more}\n`;
const parse = (text: string) => parseStack({ name: 'shop', text, variables: { HOST: 'a.test', ON: 'yes' } });

function stackOf(text: string): StackSpecs {
  const result = parse(text);
  if (!result.ok || result.diagnostics.length > 0) {
    throw new Error(JSON.stringify(result.diagnostics));
  }
  return result.stack;
}

function labelsOf(text: string): Record<string, string> {
  const labels = Object.entries(stackOf(text).services.at(-1)?.labels ?? {}).filter(
    ([key]) => !key.startsWith('com.'),
  );
  return Object.fromEntries(labels.map(([key, value]) => [key.replace('skep.', ''), value]));
}

test.each([
  ['{domain: [$HOST, b.test]}', { domain: 'a.test,b.test' }],
  [
    '{domain-api: {hosts: a.test, port: 80, sticky: $ON, response-header: {X-A: 1.10}}}',
    {
      'domain-api': 'a.test',
      'domain-api.port': '80',
      'domain-api.sticky': 'true',
      'domain-api.response-header.X-A': '1.10',
    },
  ],
  ['{schedule: {cron: "@daily", timeout: null}}', { schedule: '@daily' }],
  [
    '{backup: {before: [dump, $$DB], after: rm x}}',
    { 'backup.before': '["dump","$DB"]', 'backup.after': 'rm x' },
  ],
  [
    '{mesh: {8080: even}, image: {watch: off}, rebalance: False}',
    { 'mesh.8080': 'even', 'image.watch': 'off', rebalance: 'false' },
  ],
  [`{data-directories: ['/srv/a,b', /srv/100%25]}`, { 'data-directories': '/srv/a%2Cb,/srv/100%2525' }],
  ['{data-directories: /srv/a%2Cb}', { 'data-directories': '/srv/a%2Cb' }],
  ['', {}],
])('converts %s to labels', (settings, labels) => {
  expect(labelsOf(web(settings))).toEqual(labels);
});

test('records the variables', () => {
  expect(stackOf(web('{domain: $HOST}'))).toMatchObject({
    variables: expect.arrayContaining(['HOST']),
  });
});

test('keeps other labels, and accepts a label with the same value', () => {
  const text = web('{domain: [a.test, b.test]}', 'deploy: {labels: [a=b, skep.domain=a.test b.test]}');
  expect(labelsOf(text)).toEqual({ a: 'b', domain: 'a.test,b.test' });
});

test.each(['[skep.disposable]', '{skep.disposable: yes}'])(
  'the labels %s equal disposable: true',
  (labels) => {
    expect(labelsOf(web('{disposable: true}', `deploy: {labels: ${labels}}`))).toEqual({
      disposable: 'true',
    });
  },
);

test.each(['depends_on: [db]', 'links: [db]', 'network_mode: service:db'])(
  'a dependency on another stack adds to %s, and survives an export',
  (key) => {
    const text = web('{after: [auth_api:healthy, shop_db:healthy]}', `${key}\n  db: {image: db}`);
    const { name, services, networks } = stackOf(text);
    expect(services[0]?.labels?.['skep.after']).toBe('auth_api:healthy,shop_db:started');
    const stack = { name, services, secrets: [], configs: [], networks: networks.map(({ spec }) => spec) };
    expect(stackOf(exportStack(stack)).services).toEqual(expect.arrayContaining([...services]));
  },
);

test.each([
  ['{domain: [a.test]}', '{domain: [b.test]}', { domain: 'b.test' }],
  ['{domain: a.test}', '{domain: {port: 80}}', { domain: 'a.test', 'domain.port': '80' }],
  ['{domain: {hosts: [a.test], port: 80}}', '{domain: b.test}', { domain: 'b.test', 'domain.port': '80' }],
  ['{domain: {hosts: a.test, port: 80}}', '{domain: !override b.test}', { domain: 'b.test' }],
  ['{domain: a.test}', '{domain: !reset null}', {}],
  ['{backup: {before: [a]}}', '{backup: {before: [b]}}', { 'backup.before': '["b"]' }],
])('merges %s with %s, in an override file and with extends', (base, override, labels) => {
  expect(labelsOf(`${web(base)}---\n${web(override)}`)).toEqual(labels);
  expect(labelsOf(`${web(base)}  child: {extends: web, x-skep: ${override}}`)).toEqual(labels);
});

test('resolves anchors', () => {
  const text = `x-site: &site {hosts: $HOST, port: 80}\n${web('{domain: {<<: *site, port: 81}}')}`;
  expect(labelsOf(text)).toEqual({ domain: 'a.test', 'domain.port': '81' });
});

test('sets the labels of volumes and secrets', () => {
  const { services, secrets } = stackOf(`${web('', 'volumes: [c:/c]\n    secrets: [s]')}
volumes: {c: {x-skep: {disposable: true}}}
secrets: {s: {content: x, x-skep: {git-hosts: [a.test]}}}`);
  expect(services[0]?.task.container.mounts?.[0]?.volume?.labels).toMatchObject({
    'skep.disposable': 'true',
  });
  expect(secrets[0]?.labels).toMatchObject({ 'skep.git-hosts': 'a.test' });
});

test.each([
  ['{domains: "${A:?}"}', '', 'warning 4:14 unknown setting domains; did you mean domain?'],
  [
    '{skep.image.watch: 5m}',
    '',
    'warning 4:14 unknown setting skep.image.watch; did you mean image: {watch}?',
  ],
  ['[a]', '', 'warning 4:13 must be a mapping'],
  ['', 'deploy: {x-skep: {}}', 'warning 5:14 x-skep has no effect under deploy'],
  [
    '{domain: a.test, domain.allow: 10.0.0.1}',
    '',
    'error 4:30 unknown setting domain.allow; did you mean domain: {allow}?',
  ],
  ['{domain: {alow: x}}', '', 'error 4:23 unknown setting alow; did you mean allow?'],
  ['{domain: {allow: "${A:-}"}}', '', 'error 4:30 list between 1 and'],
  ['{domain: {port: [80]}}', '', 'error 4:29 must be a string, not a list'],
  ['{autoscale: 5}', '', 'error 4:25 must be a mapping'],
  ['{backup: {timeout: 5}}', '', 'error 4:32 "5" is not valid; use a duration'],
  [
    '{domain: a.test}',
    'deploy: {labels: [skep.domain=b.test]}',
    'error 4:22 the label skep.domain has a different value',
  ],
  ['{backup: {after: a}}', 'labels: {skep.backup.after: b}', 'error 4:30 the label skep.backup.after has'],
  ['{after: db}', '\n  db: {image: db}', 'warning 4:21 db is not the full name of this stack'],
  [
    '{domain: a.test, allow: 10.0.0.1}',
    '',
    'error 4:30 unknown setting allow; did you mean domain: {allow}?',
  ],
  ['{domain: a.test, skep.domain.allow: 10.0.0.1}', '', 'error 4:30 unknown setting skep.domain.allow'],
  ['{domain: false}', '', 'error 4:22 must be a string or a list, not a boolean'],
  ['{backup: {before: false}}', '', 'error 4:31 must be a string or a list, not a boolean'],
  ['', '\nvolumes: {c: {external: true, x-skep: {disposable: true}}}', 'warning 6:31 x-skep has no effect'],
  ['', '\nsecrets: {s: {external: {name: t}, x-skep: {git-hosts: a}}}', 'warning 6:36 x-skep has no effect'],
  ['{domain: a.test}', 'deploy: 5', 'error 5:13 must be a mapping'],
  ['{domain: a.test}', 'deploy: {labels: [{a: b}]}', 'error 5:23 must be a string'],
])('%s %s gives %s', (settings, more, expected) => {
  const found = parse(web(settings, more)).diagnostics.map(
    ({ severity, line, column, message }) => `${severity} ${String(line)}:${String(column)} ${message}`,
  );
  expect(found).toEqual([expect.stringContaining(expected)]);
});

test('editors get the keys, values and corrections of both forms', () => {
  const nested = ['services', 'web', 'x-skep'];
  const labels = ['services', 'web', 'deploy', 'labels'];
  expect(keyAt([...nested, 'domain-api'])).toMatchObject({ name: 'skep.domain' });
  expect(keyAt([...nested, 'mesh', '80'])).toMatchObject({ name: 'skep.mesh.PORT' });
  expect(keyAt([...labels, 'skep.domain-api.port'])).toMatchObject({ name: 'skep.domain.port' });
  expect(completionsAt([...nested, 'image']).keys).toMatchObject(
    ['watch', 'range', 'action'].map((key) => ({ key, holds: 'value' })),
  );
  expect(completionsAt([...nested, 'mesh']).keys).toEqual([]);
  expect(completionsAt([...nested, 'mesh', '80']).words).toEqual(['even', 'local']);
  expect(completionsAt([...labels, 'skep.mesh.80']).words).toEqual(['even', 'local']);
  expect(completionsAt(['secrets', 's', 'labels']).keys).toMatchObject([
    { key: 'skep.git-hosts' },
    { key: 'skep.vault' },
  ]);
  expect(suggestKeys([...nested, 'domains'])).toEqual(['domain']);
  expect(suggestKeys([...nested, 'domain-a'])).toEqual([]);
  expect(suggestKeys([...labels, 'skep.domains'])).toEqual(['skep.domain']);
});
