import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { sha256OfFile } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';
import type { Upgrade, UpgradePackage } from '@skep/model';
import type { ReadTx } from '@skep/store';
import type { RpcClient, RpcResponse } from '@skep/wire';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';

import { RpcLoopback } from '../../transport/testing/rpc-loopback.ts';
import { PackageCopier } from './package-copier.ts';
import { PackageStore } from './package-store.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-copier-'));
const PART_BYTES = 100;

let expected: UpgradePackage;
let data: Uint8Array<ArrayBuffer>;
let packages: PackageStore;
let step: 'fetching' | 'ready';
/** The response of each manager. */
let managers: Record<string, (offset: number) => RpcResponse<'readPackage'> | 'gone'>;
let requests: string[];

/** The manager `off` is unreachable. */
function clientOf(nodeId: string): RpcClient {
  const loopback: RpcLoopback = new RpcLoopback({
    readPackage: ({ offset }) => {
      requests.push(`${nodeId} ${String(offset)}`);
      const response = managers[nodeId]?.(offset) ?? 'gone';
      if (response !== 'gone') {
        return response;
      }
      loopback.channels.forEach((channel) => channel.close());
      return new Promise(() => undefined);
    },
  });
  return loopback.client('self', nodeId === 'off' ? { managers: () => [] } : {});
}

const copier = (): PackageCopier =>
  new PackageCopier({
    log: pino({ level: 'silent' }),
    nodeId: 'self',
    packages,
    managers: () => ['self', ...Object.keys(managers)].map((nodeId) => ({ nodeId, addr: nodeId })),
    clientOf: ({ nodeId }) => clientOf(nodeId),
    view: (fn) => {
      const upgrade = { state: 'running', packages: [expected], nodes: [{ step }] } as unknown as Upgrade;
      return fn({ list: () => [upgrade] } as unknown as ReadTx);
    },
  });

const part = (offset: number): RpcResponse<'readPackage'> => ({
  t: 'part',
  data: data.subarray(offset, offset + PART_BYTES),
});

beforeAll(async () => {
  const name = 'skep-0.2.0-linux-x64';
  mkdirSync(join(folder, name));
  writeFileSync(join(folder, name, 'file'), 'content');
  const path = join(folder, 'package.tar.gz');
  expect(spawnSync('tar', ['-czf', path, '-C', folder, name]).status).toBe(0);
  data = Uint8Array.from(readFileSync(path));
  const digest = await sha256OfFile(path);
  expected = { digest, sizeBytes: data.length, kind: 'tar', architecture: 'amd64', version: '0.2.0' };
});

beforeEach(() => {
  packages = new PackageStore(mkdtempSync(join(folder, 'packages-')));
  step = 'fetching';
  requests = [];
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('copies a package once, from the first manager that has it', async () => {
  const empty = (): never => {
    throw new SwarmError('unavailable', 'not here');
  };
  managers = { off: part, empty, full: part, other: part };
  await copier().copyMissing();
  expect(packages.find(expected.digest)).toEqual(expected);
  expect(requests.slice(0, 2)).toEqual(['empty 0', 'full 0']);
  requests = [];
  await copier().copyMissing();
  expect(requests).toEqual([]);
});

test('resumes an interrupted copy from another manager', async () => {
  managers = { breaks: (offset) => (offset < PART_BYTES ? part(offset) : 'gone') };
  await copier().copyMissing();
  expect(packages.find(expected.digest)).toBeUndefined();
  managers = { full: part };
  requests = [];
  await copier().copyMissing();
  expect(packages.find(expected.digest)).toEqual(expected);
  expect(requests.slice(0, 2)).toEqual(['full 0', `full ${String(PART_BYTES)}`]);
});

test('copies nothing once all nodes have their packages', async () => {
  managers = { full: part };
  step = 'ready';
  await copier().copyMissing();
  expect(requests).toEqual([]);
});
