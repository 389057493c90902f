import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { exportStack } from '../export/export-stack.ts';
import { stackOfOne } from '../export/stack-of-one.ts';
import { parseStack } from '../parse-stack.ts';

const messagesOf = (text: string, service = 'shop_web'): string[] =>
  parseStack({ name: 'shop', text, service }).diagnostics.map(
    ({ line, column, message }) => `${String(line)}:${String(column)} ${message}`,
  );

test('a single-service file rejects other services and non-external objects', () => {
  expect(messagesOf('services:\n  web: { image: nginx }\n')).toEqual([]);
  expect(messagesOf('services:\n  web: { image: nginx }\n  db: { image: postgres }\n')).toEqual([
    '3:3 this file can only define the service web; remove db, or rename it to web',
  ]);
  expect(messagesOf('services:\n  front: { image: nginx }\n')).toEqual([
    '2:3 this file can only define the service web; remove front, or rename it to web',
  ]);
  const networks = 'networks:\n  back: {}\n  old: { external: true }\n';
  expect(messagesOf(`services:\n  web: { image: nginx, networks: [back, old] }\n${networks}`)).toEqual([
    '4:3 a single-service file cannot create networks; create back first, then declare it with external: true and its name',
  ]);
});

test('a service without a stack round-trips with a name of maximum length', () => {
  const name = `w${'e'.repeat(60)}b`;
  const spec: ServiceSpec = {
    name,
    task: {
      container: {
        image: 'nginx:1.27',
        env: ['A=$HOME'],
        mounts: [{ type: 'volume', source: 'data', target: '/data' }],
        secrets: [
          { secretId: 's1', secretName: 'key', file: { name: 'key', uid: '0', gid: '0', mode: 0o400 } },
        ],
      },
      networks: [{ target: 'back' }],
      resources: { limits: { nanoCpus: 5e8, memoryBytes: 512 * 1024 ** 2 } },
    },
    mode: { type: 'replicated', replicas: 2 },
  };
  const single = stackOfOne(spec);
  const text = exportStack(single);
  expect(text).toContain('memory: 512M');
  const result = parseStack({ name: single.name, text, service: name });
  expect(result.diagnostics).toEqual([]);
  expect(result.ok && result.stack.services).toMatchObject([
    {
      name,
      mode: spec.mode,
      task: {
        container: { env: ['A=$HOME'], mounts: [{ source: 'data' }], secrets: [{ secretName: 'key' }] },
        networks: [{ target: 'back' }],
        resources: spec.task.resources,
      },
    },
  ]);
});
