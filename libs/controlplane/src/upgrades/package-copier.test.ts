import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';
import type { Upgrade, UpgradePackage } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { UpgradeQuestion, decodeFrame, encodeFrame, type UpgradeAnswer } from '@skep/wire';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';

import type { Channel } from '../transport/channel.ts';
import { PackageCopier } from './package-copier.ts';
import { PackageStore, sha256Of } from './package-store.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-copier-'));
const PART_BYTES = 100;

let wanted: UpgradePackage;
let data: Uint8Array<ArrayBuffer>;
let packages: PackageStore;
let step: 'fetching' | 'ready';
/** What each manager does when it is asked. */
let managers: Record<string, (offset: number) => UpgradeAnswer | 'gone'>;
let asked: string[];

/** A connection to a manager that answers at once. */
function connection(nodeId: string): Channel {
  let [receive, closed] = [(_frame: Uint8Array): void => undefined, (): void => undefined];
  let isOpen = true;
  const channel = {
    get isOpen() {
      return isOpen;
    },
    send: (frame: Uint8Array) => {
      const question = decodeFrame(UpgradeQuestion, frame);
      const offset = question.t === 'read' ? question.offset : -1;
      asked.push(`${nodeId} ${String(offset)}`);
      const answer = managers[nodeId]?.(offset) ?? 'gone';
      queueMicrotask(() => {
        if (answer === 'gone') {
          channel.close();
        } else {
          receive(encodeFrame(answer));
        }
      });
    },
    onFrame: (callback: typeof receive) => (receive = callback),
    onClose: (callback: typeof closed) => (closed = callback),
    close: () => {
      isOpen = false;
      closed();
    },
  };
  return channel as unknown as Channel;
}

const copier = (): PackageCopier =>
  new PackageCopier({
    log: pino({ level: 'silent' }),
    nodeId: 'self',
    packages,
    managers: () => ['self', ...Object.keys(managers)].map((nodeId) => ({ nodeId, addr: nodeId })),
    dial: ({ nodeId }) =>
      nodeId === 'off'
        ? Promise.reject(new SwarmError('unavailable', 'off'))
        : Promise.resolve(connection(nodeId)),
    view: (fn) => {
      const upgrade = { state: 'running', packages: [wanted], nodes: [{ step }] } as unknown as Upgrade;
      return fn({ list: () => [upgrade] } as unknown as ReadTx);
    },
  });

const part = (offset: number): UpgradeAnswer => ({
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
  const digest = await sha256Of(path);
  wanted = { digest, sizeBytes: data.length, kind: 'tar', architecture: 'amd64', version: '0.2.0' };
});

beforeEach(() => {
  packages = new PackageStore(mkdtempSync(join(folder, 'packages-')));
  step = 'fetching';
  asked = [];
});

afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('a package comes from the first manager that has it, and once', async () => {
  const error = { code: 'unavailable', message: 'not here' } as const;
  managers = { off: part, empty: () => ({ t: 'refused', error }) as UpgradeAnswer, full: part, other: part };
  await copier().look();
  expect(packages.find(wanted.digest)).toEqual(wanted);
  expect(asked.slice(0, 2)).toEqual(['empty 0', 'full 0']);
  asked = [];
  await copier().look();
  expect(asked).toEqual([]);
});

test('where a connection was lost it goes on, with another manager as well', async () => {
  managers = { breaks: (offset) => (offset < PART_BYTES ? part(offset) : 'gone') };
  await copier().look();
  expect(packages.find(wanted.digest)).toBeUndefined();
  managers = { full: part };
  asked = [];
  await copier().look();
  expect(packages.find(wanted.digest)).toEqual(wanted);
  expect(asked.slice(0, 2)).toEqual(['full 0', `full ${String(PART_BYTES)}`]);
});

test('once all nodes have their packages nothing is copied', async () => {
  managers = { full: part };
  step = 'ready';
  await copier().look();
  expect(asked).toEqual([]);
});
