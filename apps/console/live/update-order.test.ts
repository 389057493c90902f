import { expect, test } from 'vitest';

import type { ServiceRow } from './rows.ts';
import { updateOrder } from './update-order.ts';

const data = { type: 'volume', source: 'data', target: '/data' };
const nfs = { ...data, volume: { driver: { name: 'local', options: { type: 'nfs' } } } };
const bind = { type: 'bind', source: '/srv/app/data/db', target: '/data' };

test.each<[string, object, object, string]>([
  ['a writable volume', data, {}, 'forced'],
  ['a read-only volume', { ...data, readOnly: true }, {}, 'startfirst'],
  ['an anonymous volume', { ...data, source: undefined }, {}, 'startfirst'],
  ['a volume for each task', { ...data, source: 'data-{{.Task.ID}}' }, {}, 'startfirst'],
  ['a disposable volume', { ...data, volume: { labels: { 'skep.disposable': '' } } }, {}, 'startfirst'],
  ['concurrent writes', data, { labels: { 'skep.concurrent-writes': 'true' } }, 'startfirst'],
  ['concurrent writes switched off', data, { labels: { 'skep.concurrent-writes': 'false' } }, 'forced'],
  ['one replica on NFS', nfs, {}, 'forced'],
  ['two replicas on NFS', nfs, { mode: { type: 'replicated', replicas: 2 } }, 'startfirst'],
  ['a bind mount', bind, {}, 'startfirst'],
  ['a data directory', bind, { labels: { 'skep.data-directories': '/srv/app/data' } }, 'forced'],
])('start-first with %s', (_, mount, rest, expected) => {
  const spec = {
    mode: { type: 'replicated', replicas: 1 },
    task: { container: { mounts: [mount] } },
    update: { order: 'start-first' },
    ...rest,
  };
  expect(updateOrder({ spec } as unknown as ServiceRow, 'update')).toBe(expected);
});
