import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { SocketRequest } from '@skep/wire';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { AuditSpool } from './audit-spool.ts';

let directory: string;
let spool: AuditSpool;
let cluster: { nodeId?: string; hasLeader: boolean; received: SocketRequest[] };

const open = (): AuditSpool =>
  new AuditSpool({
    path: join(directory, 'spool.db'),
    nodeId: () => cluster.nodeId,
    send: (requests) =>
      cluster.hasLeader
        ? Promise.resolve(cluster.received.push(...requests))
        : Promise.reject(new Error('no leader')),
    timers: { after: () => () => undefined },
    log: pino({ level: 'silent' }),
    capacity: 3,
  });
const record = (...details: string[]): void =>
  details.forEach((detail) => spool.record({ action: 'docker.request', detail }));

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-audit-'));
  cluster = { nodeId: 'n1', hasLeader: false, received: [] };
  spool = open();
});

afterEach(() => {
  spool.close();
  rmSync(directory, { recursive: true });
});

test('keeps the oldest entries without a leader and across restarts, and counts the others', async () => {
  record('a', 'b', 'c', 'd', 'e');
  await spool.flush();
  cluster.hasLeader = true;
  for (let restarts = 0; restarts < 2; restarts += 1) {
    spool.close();
    spool = open();
    await spool.flush();
  }
  expect(cluster.received).toMatchObject([
    { detail: 'a' },
    { detail: 'b' },
    { detail: 'c', droppedAfter: 2 },
  ]);
});

test('sends nothing from an earlier cluster, or from the time without one', async () => {
  record('earlier');
  delete cluster.nodeId;
  record('standalone');
  Object.assign(cluster, { nodeId: 'n2', hasLeader: true });
  record('current');
  await spool.flush();
  expect(cluster.received).toMatchObject([{ detail: 'current' }]);
});
