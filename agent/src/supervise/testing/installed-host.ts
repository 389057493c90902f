import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { pollUntil } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';
import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const UNITS = join(ROOT, 'packaging/systemd');
const ARCHIVE = '/run/busybox.tar';
/** On one emulated CPU of a busy machine, a manager needs more than 90 s to start. */
const TIMEOUT_MS = 240_000;

export const LIBRARY = '/usr/lib/skep';
export const UNIT_DIRECTORY = '/etc/systemd/system';
export const SETTINGS = '/etc/skep/swarmd.yaml';
/** The host's address, on a dummy interface that is created at every boot. */
export const ADDRESS = '10.99.0.1';

const LINK_UNIT = `${UNIT_DIRECTORY}/skep-test-link.service`;
/** Ordered before network.target, like a real network service. */
const LINK = `[Unit]
DefaultDependencies=no
Wants=network.target
Before=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip link add skep-test type dummy
ExecStart=ip address add ${ADDRESS}/24 dev skep-test
ExecStart=ip link set skep-test up
ExecStop=ip link delete skep-test

[Install]
WantedBy=sysinit.target
`;

/** Returns why Skep cannot be installed on this machine for a test, or undefined if it can. */
export function installSkipReason(): string | undefined {
  if (readFileSync('/proc/1/comm', 'utf8').trim() !== 'systemd') {
    return 'this machine does not run systemd; use npm run vm';
  }
  if (existsSync(LIBRARY)) {
    return `${LIBRARY} exists: the test would replace an installed Skep`;
  }
  const parts = [UNITS, join(ROOT, 'agent/dist/swarmd.mjs'), join(ROOT, 'apps/manager/dist/manager.mjs')];
  const missing = parts.find((path) => !existsSync(path));
  return missing === undefined ? undefined : `${missing} is missing: npm run build`;
}

const run = promisify(execFile);

export async function systemctl(...args: string[]): Promise<string> {
  return (await run('systemctl', args)).stdout.trim();
}

export function property(unit: string, name: string): Promise<string> {
  return systemctl('show', unit, '--property', name, '--value');
}

/** Runs the Docker CLI against this host's engine and returns its output. */
export async function docker(...args: string[]): Promise<string> {
  const socket = 'unix:///run/skep/docker.sock';
  try {
    return (await run('docker', ['-H', socket, ...args], { timeout: TIMEOUT_MS })).stdout.trim();
  } catch (cause) {
    throw new Error(`${errorMessage(cause)}\nswarmd log:\n${(await journalOf('skep')).slice(-2000)}`, {
      cause,
    });
  }
}

/** Returns the journal of a unit for the current boot, or an earlier one (-1). */
export async function journalOf(unit: string, boot = 0): Promise<string> {
  const which = ['--unit', unit, `--boot=${String(boot)}`];
  return (await run('journalctl', [...which, '--no-pager', '--output', 'cat'])).stdout;
}

export async function until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
  const isMet = (): Promise<boolean> => Promise.resolve(condition()).catch(() => false);
  if (!(await pollUntil(isMet, { timeoutMs: TIMEOUT_MS, intervalMs: 250 }))) {
    const journal = await journalOf('skep');
    const manager = await journalOf('skep-manager');
    throw new Error(
      `timed out waiting for ${what}; swarmd log:\n${journal.slice(-5000)}\nmanager log:\n${manager.slice(-3000)}`,
    );
  }
}

/** Installs the files as the package does, writes the settings, and starts the units. */
export async function install(settings: string): Promise<void> {
  mkdirSync(join(LIBRARY, 'bin'), { recursive: true });
  symlinkSync(process.execPath, join(LIBRARY, 'bin/node'));
  for (const part of ['agent/dist', 'apps/manager/dist', 'postgres', 'prisma', 'packaging']) {
    cpSync(join(ROOT, part), join(LIBRARY, part), { recursive: true });
  }
  symlinkSync(join(ROOT, 'node_modules'), join(LIBRARY, 'node_modules'));
  for (const unit of readdirSync(UNITS)) {
    cpSync(join(UNITS, unit), join(UNIT_DIRECTORY, unit));
  }
  writeFileSync(LINK_UNIT, LINK);
  mkdirSync('/etc/skep', { recursive: true });
  writeFileSync(SETTINGS, `advertise-addr: ${ADDRESS}\n${settings}`);
  await systemctl('daemon-reload');
  await systemctl('enable', '--now', 'skep-test-link.service');
  await systemctl('enable', '--now', 'skep.socket', 'skep.service').catch(async (cause: unknown) => {
    throw new Error(`skep.service failed to start; swarmd log:\n${await journalOf('skep')}`, { cause });
  });
  writeFileSync(ARCHIVE, buildArchive(buildBusyboxImage({}), ['busybox:latest']));
  await docker('load', '-i', ARCHIVE);
}

export async function uninstall(): Promise<void> {
  await docker('swarm', 'leave', '--force').catch(() => '');
  const containers = await docker('ps', '-aq').catch(() => '');
  if (containers !== '') {
    await docker('rm', '-f', ...containers.split('\n')).catch(() => '');
  }
  await systemctl('disable', '--now', 'skep.socket', 'skep.service').catch(() => '');
  await systemctl('stop', 'skep-manager.service').catch(() => '');
  await systemctl('disable', '--now', 'skep-test-link.service').catch(() => '');
  const units = readdirSync(UNITS).map((unit) => join(UNIT_DIRECTORY, unit));
  for (const path of [
    ...units,
    `${UNIT_DIRECTORY}/skep.service.d`,
    LINK_UNIT,
    LIBRARY,
    '/etc/skep',
    ARCHIVE,
  ]) {
    rmSync(path, { recursive: true, force: true });
  }
  await systemctl('daemon-reload');
}
