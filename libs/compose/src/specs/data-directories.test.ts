import { volumeClaimsOf, type ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { exportStack } from '../export/export-stack.ts';
import { parseStack } from '../parse-stack.ts';

const TEXT = new TextEncoder().encode('text');

function parse(text: string, paths: readonly string[] = []) {
  const files = Object.fromEntries(paths.map((path) => [path, TEXT]));
  const result = parseStack({ name: 'shop', text, variables: { STACK_FOLDER: '/srv' }, files });
  if (!result.ok) {
    throw new Error(JSON.stringify(result.diagnostics));
  }
  return { ...result.stack, messages: result.diagnostics.map(({ message }) => message) };
}

/** A stack with one service for each list of mounts. */
const textOf = (...services: string[][]): string =>
  `services:\n${services.map((mounts, at) => `  s${String(at)}: {image: x, volumes: [${mounts.join(', ')}]}\n`).join('')}`;
const labelOf = ({ labels }: ServiceSpec) => labels?.['skep.data-directories'];
const claimsOf = ({ name, labels, task }: ServiceSpec) =>
  volumeClaimsOf({
    serviceId: '',
    serviceName: name,
    serviceLabels: labels,
    mounts: task.container.mounts,
    slot: 1,
  });

test.each([
  ['./data:/data', true],
  ['{type: bind, source: ./data, target: /data}', undefined],
  ['{type: bind, source: ./data, target: /data, bind: {create_host_path: true}}', true],
  ['{type: bind, source: ./data, target: /data, bind: {create_host_path: false}}', false],
])('%s is a data directory with createMountpoint %s', (mount, isCreated) => {
  const { services, messages } = parse(textOf([mount]));
  expect(services.map(labelOf)).toEqual(['/srv/data']);
  expect(services[0]?.task.container.mounts?.[0]?.bind?.createMountpoint).toBe(isCreated);
  expect(messages).toEqual([
    `/srv/data is a host path that pins s0 to the node that has it, and ${isCreated === true ? 'is created if it is missing' : 'must exist'}`,
  ]);
});

test('absolute paths and missing read-only paths are not data directories', () => {
  const { services } = parse(textOf(['/var/log:/log', './site.conf:/site.conf:ro']));
  expect(services.map(labelOf)).toEqual([undefined]);
  expect(services[0]?.task.container.mounts?.map(({ bind }) => bind)).toEqual([
    undefined,
    { createMountpoint: true },
  ]);
});

test.each([
  ['the same directory', './certs:/c:ro', './certs:/c', '/srv/certs'],
  ['a file in it', './certs/a.pem:/c:ro', './certs:/c', '/srv/certs'],
  ['an unmarked text file in it', './certs/a.pem:/c', './certs:/c', '/srv/certs'],
  ['the same file', './certs/a.pem:/c:ro', './certs/a.pem:/c:rw', '/srv/certs/a.pem'],
  ['a parent directory', './certs:/c:ro', './certs/live:/c', '/srv/certs'],
  ['a path through the parent', './certs:/c:ro', '../srv/certs:/c', '/srv/certs'],
])(
  'a service that mounts %s gets the live files and the node of the writer',
  (_name, reader, writer, root) => {
    const { services, configs, messages } = parse(textOf([reader], [writer]), ['certs/a.pem']);
    expect(configs).toEqual([]);
    expect(services.map((spec) => claimsOf(spec).map(({ name }) => name))).toEqual([[root], [root]]);
    expect(messages[0]).toContain(': s1 writes to ');
  },
);

test('a file next to a data directory is still copied', () => {
  const { services, configs } = parse(textOf(['./data.conf:/c:ro'], ['./data:/d']), ['data.conf']);
  expect(configs).toHaveLength(1);
  expect(services.map(labelOf)).toEqual([undefined, '/srv/data']);
});

test('an export keeps data directories and external volumes', () => {
  const mounts = ['"./a,b:/a"', './d:/d', './d/logs:/logs', 'old:/old', 'own:/own'];
  const { services } = parse(`${textOf(mounts)}volumes: {old: {external: true}, own: {}}\n`);
  expect(services.map(labelOf)).toEqual(['/srv/a%2Cb,/srv/d']);
  expect(services.flatMap(claimsOf).map(({ name, isExternal }) => [name, isExternal])).toEqual([
    ['/srv/a,b', false],
    ['/srv/d', false],
    ['old', true],
    ['shop_own', false],
  ]);
  const text = exportStack({ name: 'shop', services, networks: [], secrets: [], configs: [] });
  expect(parse(text).services).toEqual(services);
});
