import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';

import { LAB_NAME, must, namespaceName, run } from '@skep/lab';

import { LOCK_DEFAULT_CGROUP, SCENARIO_TIMEOUT_MS, onNewHost, removeCgroups } from './test-host.ts';
import { PACKAGES_TIMEOUT_MS, VERSION, copyPackages } from './test-packages.ts';

// servers.itest.ts runs the same commands against hosts with systemd.

const [ONE, TWO] = [namespaceName(LAB_NAME, 'one'), namespaceName(LAB_NAME, 'two')];
const folder = mkdtempSync(join(tmpdir(), 'skep-node-add-'));
let target: ChildProcess | undefined;

beforeAll(async () => {
  await copyPackages(join(folder, 'packages'));
  for (const name of ['key', 'host-key']) {
    await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', 'test', '-f', join(folder, name)]);
  }
}, PACKAGES_TIMEOUT_MS);

afterEach(async () => {
  if (target?.exitCode === null) {
    const ended = once(target, 'exit');
    target.kill('SIGKILL');
    await ended;
  }
  for (const name of [ONE, TWO]) {
    await run(['ip', 'netns', 'delete', name]);
  }
  await removeCgroups('skep-one', 'skep-two');
});

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** Returns the command that runs a script on a throwaway host in a network namespace; see new-host.sh. */
function onHost(network: string, script: string): string[] {
  return ['nsenter', `--net=/run/netns/${network}`, ...onNewHost(script, folder)];
}

/** Connects the two hosts with a veth pair whose ends are both named `lan0`. */
async function connect(): Promise<void> {
  await must(['ip', 'netns', 'add', ONE]);
  await must(['ip', 'netns', 'add', TWO]);
  const peer = ['peer', 'name', 'lan0', 'netns', TWO];
  await must(['ip', 'link', 'add', 'lan0', 'netns', ONE, 'type', 'veth', ...peer]);
  for (const [network, address] of [
    [ONE, '10.9.8.1/24'],
    [TWO, '10.9.8.2/24'],
  ] as const) {
    await must(['ip', '-n', network, 'address', 'add', address, 'dev', 'lan0']);
    await must(['ip', '-n', network, 'link', 'set', 'lan0', 'up']);
  }
}

function startTarget(argv: readonly string[]): void {
  const [program = '', ...args] = argv;
  target = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
}

/** Runs the scenario on the first host and parses its `name: value` output lines. */
async function addAndRemove(): Promise<Record<string, string>> {
  const output = await must([...LOCK_DEFAULT_CGROUP, ...onHost(ONE, 'ssh-manager.sh')], {
    timeoutMs: SCENARIO_TIMEOUT_MS,
  });
  return Object.fromEntries(
    output.split('\n').flatMap((line) => {
      const [, name, value = ''] = /^(\w+): ?(.*)$/.exec(line) ?? [];
      return name === undefined ? [] : [[name, value]];
    }),
  );
}

const EXPECTED = {
  stranger: expect.stringContaining('run "ssh root@10.9.8.2" once') as string,
  refused: expect.stringContaining('systemd is not running') as string,
  added: expect.stringMatching(/^\w{12} +two +ready +active +10\.9\.8\.2/) as string,
  progress: expect.stringMatching(
    /copying Skep .*installing\|.*joining as worker\|.*ready as node two\|$/,
  ) as string,
  again: expect.stringMatching(/^\w{12} +two +ready/) as string,
  nodes: '2',
  label: 'east',
  version: VERSION,
  removed: 'two',
  removal: expect.stringMatching(
    /draining the node.*leaving the cluster.*uninstalling Skep and deleting its data/,
  ) as string,
  remaining: '1',
  left: '0',
  sockets: '0',
};

// Temporary files of other tests would count as leftovers of the removal, and indexing makes the scenario much slower.
test('a test host inherits no temporary files, apt and man indexing, shell setup or credentials from the machine', async () => {
  for (const parent of ['/tmp', '/var/tmp']) {
    const other = mkdtempSync(join(parent, 'skep-other-test-'));
    onTestFinished(() => rmSync(other, { recursive: true }));
    writeFileSync(join(other, 'file'), '');
  }
  expect(await must(['unshare', '--net', ...onNewHost('inherited.sh', folder)])).toBe('');
});

test('adds and removes a host over SSH', { timeout: SCENARIO_TIMEOUT_MS + 60_000 }, async () => {
  await connect();
  startTarget(onHost(TWO, 'ssh-target.sh'));
  expect(await addAndRemove()).toMatchObject(EXPECTED);
});
