import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';

import { SAMPLE_BRIDGE } from '../testing/sample-cluster.ts';
import { LocalNetworkStore } from './local-network-store.ts';
import type { LocalNetwork } from './state.ts';

const bridge = (index: number): LocalNetwork => ({
  ...SAMPLE_BRIDGE,
  id: `id${index}`,
  name: `net${index}`,
  bridgeName: `br${index}`,
  groupIndex: index,
  subnet: `10.${index}.0.0/24`,
  gateway: `10.${index}.0.1`,
});

test('networks.json has only plain bridge networks, and wins a conflict with the other file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-networks-'));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  const open = (): LocalNetworkStore => new LocalNetworkStore(directory, pino({ enabled: false }));
  const predefined = { hostId: 'h', noneId: 'n', createdAtMs: 1 };
  const isolated = { ...bridge(1), isIsolated: true };
  const networks: LocalNetwork[] = [
    { ...bridge(0), ipamOptions: { a: 'b' } },
    isolated,
    { ...bridge(2), macvlan: { mode: 'bridge', parent: 'eth0' } },
  ];
  open().write({ predefined, networks }, true);
  expect(open().read()).toEqual({ predefined, networks });
  const path = join(directory, 'networks.json');
  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({ v: 1, ...predefined, networks: [bridge(0)] });

  // This file lacks net0, and reuses the group of net1 and the subnet of net2.
  const created = { ...bridge(9), groupIndex: 1, subnet: '10.2.0.0/16' };
  writeFileSync(path, JSON.stringify({ v: 1, ...predefined, networks: [created] }));
  expect(open().read()?.networks).toEqual([created, { ...isolated, groupIndex: 3 }]);
});
