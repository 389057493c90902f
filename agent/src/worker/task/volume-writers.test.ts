import { expect, test, vi } from 'vitest';

import { CONCURRENT_WRITES_LABEL, DATA_DIRECTORIES_LABEL, type Mount, type Task } from '@skep/model';

import type { ExitStatus } from '../../engine/api/container-api.ts';
import { VolumeWriters } from './volume-writers.ts';

const volume: Mount = { type: 'volume', source: 'db', target: '/data' };
const bind: Mount = { type: 'bind', source: '/srv/data/pg', target: '/data' };
const nfs: Mount = { ...volume, volume: { driver: { name: 'local', options: { type: 'nfs' } } } };
const perSlot: Mount = { ...volume, source: 'db{{.Task.Slot}}' };
const node = () => ({ id: 'n1', hostname: 'h1' });

function task(mount: Mount, labels: Record<string, string> = {}, slot = 1): Task {
  const spec = { container: { image: 'app', mounts: [mount] } };
  return { serviceId: 's1', serviceName: 'app', slot, labels, spec } as unknown as Task;
}

test.each([
  ['the same volume', task(volume), task(volume), 'db'],
  ['a data directory', task(bind), task(bind, { [DATA_DIRECTORIES_LABEL]: '/srv/data' }), '/srv/data'],
  ['another bind mount', task(bind), task(bind), undefined],
  ['a reader that stops', task({ ...volume, readOnly: true }), task(volume), undefined],
  ['a reader that starts', task(volume), task({ ...volume, readOnly: true }), undefined],
  ['a network volume', task(nfs), task(nfs), undefined],
  ['concurrent writes', task(volume), task(volume, { [CONCURRENT_WRITES_LABEL]: 'true' }), undefined],
  ['the volume of the same slot', task(perSlot), task(perSlot), 'db1'],
  ['the volume of another slot', task(perSlot), task(perSlot, {}, 2), undefined],
])('checks a starting task against a stopping one: %s', (_name, stopping, starting, busy) => {
  const writers = new VolumeWriters({ containers: { wait: vi.fn() }, node, stoppingTasks: () => [stopping] });
  expect(writers.busyVolume(starting, vi.fn())).toBe(busy);
});

test('delays a task until a stray container exits', async () => {
  let exit = (_status: ExitStatus): void => undefined;
  const wait = (): Promise<ExitStatus> => new Promise((resolve) => (exit = resolve));
  const writers = new VolumeWriters({ containers: { wait }, node, stoppingTasks: () => [] });
  const mount = { name: 'db', source: '/x/db/_data', destination: '/d', isReadOnly: false, propagation: '' };
  writers.addStray({ id: 'c1', mounts: [{ type: 'volume', ...mount }] });
  const retry = vi.fn();
  expect(writers.busyVolume(task(volume), retry)).toBe('db');
  exit({ exitCode: 0, isOomKilled: false, finishedAtMs: 0, error: '' });
  await Promise.resolve();
  expect(retry).toHaveBeenCalledOnce();
  expect(writers.busyVolume(task(volume), retry)).toBeUndefined();
});
