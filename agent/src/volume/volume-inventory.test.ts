import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { globalTimers } from '@skep/kernel/testing';
import { VolumeReport } from '@skep/wire';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { EventBus } from '../engine/state/event-bus.ts';
import { HostPaths } from '../engine/volume/disk/host-paths.ts';
import { readRemoteFacts } from '../engine/volume/disk/remote-probe.ts';
import type { VolumeRecord } from '../engine/volume/local/volume-records.ts';
import { VolumeInventory } from './volume-inventory.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-inventory-'));
});

afterEach(() => {
  vi.useRealTimers();
  rmSync(root, { recursive: true });
});

function connect() {
  vi.useFakeTimers();
  const base = { createdAtMs: 1, labels: {}, options: {}, isAnonymous: false };
  const records: VolumeRecord[] = [
    { ...base, name: 'db', copyId: 'c1' },
    { ...base, name: 'share', copyId: 'c2', options: { type: 'nfs', device: ':/x', o: 'password=secret' } },
    { ...base, name: 'a'.repeat(64), copyId: 'c3', isAnonymous: true },
  ];
  const events = new EventBus(pino({ level: 'silent' }));
  const reports: VolumeReport[] = [];
  const volumes = { records: () => records, mountpoint: (name: string) => join(root, name) };
  mkdirSync(join(root, 'db'));
  const copies = { get: () => undefined, isTracked: () => false, onChange: () => () => undefined };
  const node = { volumes, copies, directories: { names: () => [] }, nodeId: () => 'n1' };
  new VolumeInventory({
    ...node,
    events,
    sets: { setIdOf: () => undefined, onChange: () => () => undefined },
    setIds: () => [],
    transferIds: () => ['t1'],
    timers: globalTimers,
  }).connected((report) => reports.push(VolumeReport.parse(report)));
  return { events, reports };
}

test('named volumes are reported without their options', () => {
  const { reports } = connect();
  expect(reports).toMatchObject([
    {
      volumes: [
        { name: 'db', storage: 'local', copyId: 'c1', hasData: false },
        { name: 'share', storage: 'network', hasData: true },
      ],
      transferIds: ['t1'],
    },
  ]);
  expect(JSON.stringify(reports)).not.toContain('secret');
});

test('data is noticed within 2 s or when a container exits, and its removal at the unmount', () => {
  const { events, reports } = connect();
  const file = join(root, 'db/file');
  vi.advanceTimersByTime(2_000);
  writeFileSync(file, '');
  vi.advanceTimersByTime(2_000);
  rmSync(file);
  events.publish({ kind: 'volume', action: 'unmount', actorId: 'db', attributes: {} });
  vi.advanceTimersByTime(1);
  writeFileSync(file, '');
  events.publish({ kind: 'container', action: 'die', actorId: 'c', attributes: {} });
  expect(reports.map(({ volumes }) => volumes[0]?.hasData)).toEqual([false, true, false, true]);
});

test('a data directory has the same copy id wherever its files are seen', async () => {
  mkdirSync(join(root, 'empty'));
  writeFileSync(join(root, 'file'), 'x');
  symlinkSync(root, join(root, 'link'));
  const paths = new HostPaths();
  const names = ['', 'link', 'empty', 'file', 'missing', 'file/below'];
  const [full, link, empty, file, ...missing] = await Promise.all(
    names.map((name) => paths.inspect(join(root, name))),
  );
  expect(link).toEqual(full);
  expect(await readRemoteFacts(root, 30_000)).toEqual(full);
  expect(empty?.identity).not.toEqual(full?.identity);
  expect([full?.hasData, empty?.hasData, file?.hasData]).toEqual([true, false, true]);
  expect(missing).toEqual([null, null]);
});
