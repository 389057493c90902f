import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, describe, expect, test } from 'vitest';

import {
  ADDRESS,
  docker,
  install,
  journalOf,
  installSkipReason,
  property,
  systemctl,
  uninstall,
  until,
} from '../testing/installed-host.ts';
import { DOMAIN_LABEL, WEB_SERVER, isDomainServed } from '../testing/installed-proxy.ts';

/** The virtual machine runs this file again after the reboot that it requests. */
const { SKEP_BOOT: boot, SKEP_AFTER_REBOOT: afterReboot } = process.env;
const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const LEFT_AT = '/var/lib/skep-test-left-at';
const PORT = 8080;

const skipReason = afterReboot === undefined ? 'only npm run vm reboots its machine' : installSkipReason();
if (skipReason !== undefined && boot !== '2') {
  process.stderr.write(`reboot.itest.ts is not run: ${skipReason}\n`);
}

/** Returns the names of the running standalone containers. */
async function running(): Promise<readonly string[]> {
  const names = await docker('ps', '--format', '{{.Names}}');
  return names
    .split('\n')
    .filter((name) => !name.startsWith('web.'))
    .sort();
}

async function isPortServed(): Promise<boolean> {
  const response = await fetch(`http://${ADDRESS}:${String(PORT)}/hello`, {
    signal: AbortSignal.timeout(10_000),
  });
  return (await response.text()) === 'hello\n';
}

/** A workload that needs 12 s after its stop signal to write a file to its volume. */
const DATABASE = 'trap "sleep 12; echo flushed > /data/goodbye; exit" USR1; while :; do sleep 0.2; done';

describe.skipIf(skipReason !== undefined || boot !== '1')('before a reboot', () => {
  test('starts containers with each restart policy, and a swarm service', async () => {
    // A persistent journal, for the tests after the reboot.
    mkdirSync('/var/log/journal', { recursive: true });
    await systemctl('restart', 'systemd-journald.service');
    await install('');
    await docker(
      ...['run', '-d', '--name', 'database', '--restart', 'unless-stopped', '-v', 'data:/data'],
      ...['--stop-signal', 'USR1', '--stop-timeout', '60', 'busybox', 'sh', '-c', DATABASE],
    );
    // PID 1 of a container ignores signals that it has no handler for.
    await docker('run', '-d', '--name', 'deaf', '--restart', 'always', 'busybox', 'sleep', '1000000');
    await docker(
      'run',
      '-d',
      '--name',
      'ended',
      '--restart',
      'unless-stopped',
      'busybox',
      'sleep',
      '1000000',
    );
    await docker('kill', 'ended');
    await docker('run', '-d', '--name', 'single', 'busybox', 'sleep', '1000000');
    await docker('swarm', 'init', '--advertise-addr', ADDRESS);
    await docker(
      ...['service', 'create', '--detach', '--no-resolve-image', '--name', 'web', '--replicas', '2'],
      ...['--restart-condition', 'on-failure', '--publish', `${String(PORT)}:80`, DOMAIN_LABEL],
      ...WEB_SERVER,
    );
    await until('the published port', isPortServed);
    await until('the domain', isDomainServed);
    writeFileSync(LEFT_AT, String(Date.now()));
    appendFileSync(afterReboot ?? '', `${relative(ROOT, fileURLToPath(import.meta.url))}\n`);
  });
});

describe.skipIf(!existsSync(LEFT_AT) || boot !== '2')('after a reboot', () => {
  afterAll(uninstall);

  test('restarts only the containers whose policy requires it', async () => {
    await until('swarmd', async () => (await property('skep', 'ActiveState')) === 'active');
    await until('the containers', async () => (await running()).length >= 2);
    expect(await running()).toEqual(['database', 'deaf']);
  });

  test('elects the manager and serves the published port', async () => {
    await until('the leader', async () => (await docker('node', 'ls')).includes('Leader'));
    await until('the published port', isPortServed);
    const downSeconds = (Date.now() - Number(readFileSync(LEFT_AT, 'utf8'))) / 1000 - uptime();
    const figures = [downSeconds, uptime()].map((seconds) => String(Math.round(seconds)));
    process.stdout.write(`down within ${figures.join(' s; the port answers after ')} s\n`);
    await until(
      'the service',
      async () => (await docker('service', 'ls', '--format', '{{.Replicas}}')) === '2/2',
    );
  });

  test("serves the domain, while Debian's own HAProxy service runs", async () => {
    await until('the domain', isDomainServed);
    expect(await property('haproxy', 'ActiveState')).toBe('active');
  });

  test('reads the configuration of the SSH server during boot', async () => {
    const journal = await journalOf('skep');
    expect(journal).toContain('swarmd is ready');
    expect(journal).not.toContain('failed to read the configuration of the SSH server');
  });

  test('stopped the containers with their stop signal and grace period', async () => {
    expect(await docker('exec', 'database', 'cat', '/data/goodbye')).toBe('flushed');
    const journal = await journalOf('skep', -1);
    expect(journal).toContain('the host is shutting down; stopping containers');
    expect(journal).not.toMatch(/did not stop (cleanly|in time)|timed out/);
  });
});
