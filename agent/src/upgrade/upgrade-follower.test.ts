import { createHash } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import type { UpgradeOrder, UpgradePackage, UpgradeReport } from '@skep/model';
import type { RpcConnection } from '@skep/wire';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { readFileOrEmpty } from '../process/optional-files.ts';
import { detectInstallMethod } from './install-method.ts';
import { Installer } from './installer.ts';
import { UpgradeFollower } from './upgrade-follower.ts';

const FILE = Buffer.from('a package that arrives in several parts');
const DEB: UpgradePackage = {
  digest: createHash('sha256').update(FILE).digest('hex'),
  sizeBytes: FILE.length,
  kind: 'deb',
  architecture: 'amd64',
  version: '0.2.0',
};

let directory = '';
let order: UpgradeOrder;
let reports: UpgradeReport[];
let sent: Buffer;
/** The connection is lost after this many chunks. */
let chunksLeft: number;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-follower-'));
  order = { do: 'fetch', package: DEB };
  reports = [];
  sent = FILE;
  chunksLeft = 1_000;
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

/** Creates an installer that runs a custom upgrade command. */
function anInstaller(script: string): Installer {
  const command = join(directory, 'command');
  writeFileSync(command, `#!/bin/sh\n${script}\n`);
  chmodSync(command, 0o755);
  return new Installer({ directory, method: 'command', command, isService: false });
}

function aFollower(installer: Pick<Installer, 'check' | 'start' | 'last'>): UpgradeFollower {
  const recordReport = (report: UpgradeReport): Promise<UpgradeOrder> => {
    reports.push(report);
    return Promise.resolve(order);
  };
  const read = (offset: number): Promise<Uint8Array> => {
    chunksLeft -= 1;
    return chunksLeft < 0
      ? Promise.reject(new SwarmError('unavailable', 'lost'))
      : Promise.resolve(sent.subarray(offset, offset + 10));
  };
  return new UpgradeFollower({
    directory,
    installer,
    pollMs: 5,
    log: pino({ level: 'silent' }),
    connect: () => ({
      call: (async (name: string, request: { report: UpgradeReport; offset: number }) =>
        name === 'reportUpgrade'
          ? { order: await recordReport(request.report) }
          : { data: await read(request.offset) }) as RpcConnection['call'],
      close: () => undefined,
    }),
  });
}

const last = (): UpgradeReport | undefined => reports.at(-1);

describe('UpgradeFollower', () => {
  test('resumes a download, installs once, reports the result and cleans up', async () => {
    const installer = anInstaller(
      `cp "$1" ${directory}/installed; echo again >>${directory}/count; echo "all is well"`,
    );
    const follower = aFollower(installer);
    chunksLeft = 2;
    follower.trigger();
    await until(() => chunksLeft < 0);
    chunksLeft = 1_000;
    await until(() => {
      follower.trigger();
      return last()?.holds.includes(DEB.digest) === true;
    });
    order = { do: 'install', package: DEB, run: 'r1', attempt: 1 };
    await until(() => last()?.installation?.exitCode === 0);
    follower.stop();

    // The swarmd that starts after the installation receives the same order again.
    const next = aFollower(installer);
    reports = [];
    next.trigger();
    await until(() => reports.length > 2);
    expect(last()?.installation).toEqual({ run: 'r1', attempt: 1, exitCode: 0, words: 'all is well' });
    expect(readFileSync(join(directory, 'installed')).equals(FILE)).toBe(true);
    expect(readFileSync(join(directory, 'count'), 'utf8')).toBe('again\n');
    order = { do: 'end' };
    await until(() => !existsSync(join(directory, 'packages')));
  });

  test('reports why a package cannot be installed, and retries on a new order', async () => {
    let problem: string | undefined = 'unmet dependencies';
    const follower = aFollower({
      check: () =>
        problem === undefined
          ? Promise.resolve()
          : Promise.reject(new SwarmError('failed_precondition', problem)),
      start: () => false,
      last: () => undefined,
    });
    follower.trigger();
    await until(() => last()?.problem !== undefined);
    expect(last()).toEqual({ holds: [], problem: { digest: DEB.digest, message: 'unmet dependencies' } });
    order = { do: 'wait' };
    await until(() => last()?.problem === undefined);
    problem = undefined;
    order = { do: 'fetch', package: DEB };
    await until(() => last()?.holds.length === 1);
    follower.stop();
  });

  test('deletes a corrupt package', async () => {
    sent = Buffer.from(FILE.toString().toUpperCase());
    const follower = aFollower(anInstaller('true'));
    follower.trigger();
    await until(() => last()?.problem !== undefined);
    expect(last()?.problem?.message).toContain('the downloaded package is corrupt');
    expect(readdirSync(join(directory, 'packages'))).toEqual([]);
    follower.stop();
  });

  test('reports the output of an installer that fails or is missing', async () => {
    const failing = anInstaller('echo "first"; echo "dpkg: error" >&2; exit 3');
    failing.start('/nowhere', { run: 'r1', attempt: 1 });
    await until(() => failing.last()?.exitCode !== undefined);
    expect(failing.last()).toEqual({ run: 'r1', attempt: 1, exitCode: 3, words: 'first\ndpkg: error' });
    const absent = new Installer({ directory, method: 'command', command: '/no/such', isService: false });
    absent.start('/nowhere', { run: 'r1', attempt: 2 });
    await until(() => absent.last()?.exitCode !== undefined);
    expect(absent.last()).toMatchObject({
      attempt: 2,
      exitCode: 127,
      words: expect.stringContaining('/no/such'),
    });
  });
});

describe('an installer that has not ended', () => {
  const starts = () => readFileOrEmpty(join(directory, 'starts')).split('\n').filter(Boolean);
  let installer: Installer;

  beforeEach(async () => {
    writeFileSync(join(directory, 'hang'), '');
    installer = anInstaller(`cd ${directory}; echo $PPID >>starts; while [ -e hang ]; do sleep 0.02; done`);
    installer.start('/nowhere', { run: 'r1', attempt: 1 });
    await until(() => starts().length === 1);
  });

  test.each([
    { run: 'r1', attempt: 2 },
    { run: 'r2', attempt: 1 },
  ])('delays the order %o', async (next) => {
    installer.start('/nowhere', next);
    expect(installer.last()).toEqual({ run: 'r1', attempt: 1, isRunning: true, words: '' });
    rmSync(join(directory, 'hang'));
    await until(() => installer.last()?.exitCode === 0);
    installer.start('/nowhere', next);
    await until(() => installer.last()?.exitCode === 0);
    expect([installer.last(), starts().length]).toEqual([{ ...next, exitCode: 0, words: '' }, 2]);
  });

  test('does not block a retry after it was killed, as by a reboot', async () => {
    expect(installer.last()?.isRunning).toBe(true);
    process.kill(-Number(starts()[0]), 'SIGKILL');
    await until(() => installer.last()?.isRunning === undefined);
    rmSync(join(directory, 'hang'));
    installer.start('/nowhere', { run: 'r1', attempt: 2 });
    await until(() => installer.last()?.exitCode === 0);
    expect(starts()).toHaveLength(2);
  });
});

test.each([
  ['a host with a custom command', '/anywhere', '/bin/upgrade', [], 'command'],
  [
    'a Debian package',
    '/usr/lib/skep/agent/dist/swarmd.mjs',
    undefined,
    ['/var/lib/dpkg/info/skep.list'],
    'deb',
  ],
  ['a tarball', '/usr/lib/skep/agent/dist/swarmd.mjs', undefined, ['/usr/lib/skep/installed-files'], 'tar'],
  [
    'npm',
    '/usr/lib/node_modules/skep/agent/dist/swarmd.mjs',
    undefined,
    ['/var/lib/dpkg/info/skep.list'],
    undefined,
  ],
])('detects the installation method of %s', (_what, program, command, files: readonly string[], method) => {
  expect(detectInstallMethod({ program, command }, (path) => files.includes(path))).toBe(method);
});
