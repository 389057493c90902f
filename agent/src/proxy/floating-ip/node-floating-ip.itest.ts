import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';

import { processTimers } from '@skep/io/timers';

import { isLocalAddress } from '../../network/kernel/local-address.ts';
import { readPidFile } from '../../process/process-record.ts';
import { findDaemon } from '../daemon-process.ts';
import { NodeFloatingIp, type Membership } from './node-floating-ip.ts';

const SOURCE = '192.168.77.2';
const ADDRESS = '192.168.77.50';
/** The longest name that an interface can have. */
const IFACE = 'enx001122334455';
const VRRP: Membership = {
  floatingIp: { address: ADDRESS, vrrp: { source: SOURCE, peers: [SOURCE] } },
  httpPort: 80,
  isEligible: true,
};
const ROUTED: Membership = { ...VRRP, floatingIp: { address: ADDRESS } };

const ip = (args: string): string => execFileSync('ip', args.split(' '), { encoding: 'utf8' });

let root: string;
let node: NodeFloatingIp;
let program: string | undefined;
let reports: string[];
let conditions: Set<string>;

const keepalivedPid = () => readPidFile(join(root, 'run/keepalived.pid'))?.pid;

function open(): NodeFloatingIp {
  return new NodeFloatingIp({
    runDir: join(root, 'run'),
    logDir: root,
    adopt: () => undefined,
    send: ({ state }) => Promise.resolve(reports.push(state)),
    conditions: { set: (kind, params) => void (params ? conditions.add(kind) : conditions.delete(kind)) },
    timers: processTimers,
    log: pino({ level: 'silent' }),
    findKeepalived: () => program,
  });
}

beforeAll(() => {
  expect(ip('-o link show up'), 'run this file under "unshare --net"').toBe('');
  ip(`link add ${IFACE} type veth peer name lan`);
  ['lo', 'lan', IFACE].forEach((name) => ip(`link set ${name} up`));
  ip(`address add ${SOURCE}/24 dev ${IFACE}`);
  const proxy = createServer((_request, response) => response.end()).listen(80, '127.0.0.1');
  return () => void proxy.close();
});

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-floating-ip-'));
  [program, reports, conditions] = [findDaemon('keepalived'), [], new Set()];
  node = open();
});

afterEach(async () => {
  await node.close();
  node = open();
  await node.follow(undefined);
  await node.close();
  expect([ip('address').includes(':skep'), existsSync(join(root, 'run'))]).toEqual([false, false]);
  rmSync(root, { recursive: true });
});

test('a single node takes the address once keepalived is installed, and releases it at shutdown', async () => {
  program = undefined;
  await node.follow(VRRP);
  expect([...conditions]).toEqual(['keepalivedMissing']);
  await expect.poll(() => reports).toContain('unhealthy');
  program = findDaemon('keepalived');
  await expect.poll(() => reports).toContain('holding');
  expect([...conditions]).toEqual([]);

  await node.close({ isHostShutdown: true });
  expect([isLocalAddress(ADDRESS), keepalivedPid(), reports.at(-1)]).toEqual([false, undefined, 'unhealthy']);
});

test('without a leader, the next swarmd restarts a keepalived that has exited', async () => {
  await node.follow(VRRP);
  await node.close();
  const pid = keepalivedPid()!;
  process.kill(-pid, 'SIGKILL');
  node = open();
  await expect.poll(() => keepalivedPid() ?? pid).not.toBe(pid);
});

test('reports a keepalived that keeps exiting', async () => {
  program = join(root, 'keepalived');
  writeFileSync(program, '#!/bin/sh\ntouch vrrp.pid; sleep 0.5\n', { mode: 0o755 });
  await node.follow(VRRP);
  await expect.poll(() => [...conditions]).toEqual(['floatingIpFailed']);
});

test('a change to a hook stops keepalived, and the routed address is restored if it is deleted', async () => {
  await node.follow(VRRP);
  await node.follow(ROUTED);
  expect([keepalivedPid(), ip('address show lo')]).toEqual([undefined, expect.stringContaining(ADDRESS)]);
  ip(`address delete ${ADDRESS}/32 dev lo`);
  await expect.poll(() => isLocalAddress(ADDRESS)).toBe(true);
});

test('an address that an administrator has configured stays', async () => {
  ip(`address add ${ADDRESS}/32 dev ${IFACE}`);
  await node.follow(ROUTED);
  await node.follow(undefined);
  expect(isLocalAddress(ADDRESS)).toBe(true);
  ip(`address delete ${ADDRESS}/32 dev ${IFACE}`);
});
