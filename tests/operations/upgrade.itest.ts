import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test, vi } from 'vitest';

import { errorMessage } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { CHECKOUT, copyProgram, mustCall, run, waitUntil, type CommandResult } from '@skep/lab';

import { LabFixture, SWARM_CLI } from '../integration/lab-fixture.ts';
import { trafficDuring, untilServed } from '../integration/traffic/traffic.ts';
import { createWeb, webTasks } from '../integration/traffic/web-service.ts';

/**
 * Upgrades three managers and a worker to another build and rolls them back, while an external client counts failed
 * requests.
 */
const fixture = new LabFixture({ hosts: 4, managers: 3, readsHistory: false });
vi.setConfig({ testTimeout: 400_000 });

const HOSTS = ['h1', 'h2', 'h3', 'h4'];
const OLD = '0.5.0';
const NEW = '0.5.1-next';
/** How long each upgraded host is watched before the next one starts. */
const MONITOR = testSize({ gate: '200ms', soak: '2s' });

const { folder } = fixture;
const packageOf = (version: string): string => join(folder, `${version}.tar.gz`);

function createPackage(version: string): void {
  const name = `skep-${version}-linux-${process.arch}`;
  mkdirSync(join(folder, name));
  const tar = spawnSync('tar', ['-czf', packageOf(version), '-C', folder, name], { encoding: 'utf8' });
  expect(tar.status, tar.stderr).toBe(0);
}

const quoted = (argv: readonly string[]): string =>
  argv.map((word) => `'${word.replaceAll("'", String.raw`'\''`)}'`).join(' ');

/**
 * Writes install and start scripts for hosts without systemd. The installer stops swarmd and starts the package's
 * version.
 */
function writeCommands(): void {
  const installer = [
    '#!/bin/sh -e',
    String.raw`version=$(tar -tzf "$1" | sed -n 's/^skep-\(.*\)-linux-[^-]*\/$/\1/p')`,
    `here=${folder}/$(hostname)`,
    'read -r pid rest <"$(cat "$here.pid-file")"',
    'kill -TERM "$pid"',
    'while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done',
    'setsid "$here.start" "$version" </dev/null >>"$here.log" 2>&1 &',
    'echo "installed $version"',
    '',
  ];
  // The new build is the same program with one extra file.
  const { root, node } = copyProgram(CHECKOUT, join(fixture.lab.paths.root, 'next'));
  writeFileSync(join(root, 'apps/manager/dist/next.mjs'), '// another build\n');
  writeFileSync(join(folder, 'install'), installer.join('\n'), { mode: 0o755 });
  for (const name of HOSTS) {
    const { agent, paths } = fixture.lab.host(name);
    const argv = readFileSync(`/proc/${String(agent?.pid)}/cmdline`, 'utf8')
      .split('\0')
      .filter(Boolean);
    const flags = [...argv, `--upgrade-command=${folder}/install`];
    const next = [node, ...flags.slice(1)].map((flag) =>
      flag
        .replace(/^--manager-bin=.*/, `--manager-bin=${root}/apps/manager/dist/manager.mjs`)
        .replace(/^--console-dir=.*/, `--console-dir=${root}/apps/console/out`),
    );
    const start = [
      '#!/bin/sh',
      'export SKEP_BUILD="$1"',
      `if [ "$1" = ${NEW} ]; then exec ${quoted(next)}; else exec ${quoted(flags)}; fi`,
      '',
    ];
    writeFileSync(join(folder, `${name}.start`), start.join('\n'), { mode: 0o755 });
    writeFileSync(join(folder, `${name}.pid-file`), paths.agentPidFile);
  }
}

/** Restarts swarmd with an upgrade command. */
async function restart(name: string): Promise<void> {
  const host = fixture.lab.host(name);
  await host.killAgent();
  const script = `setsid ${folder}/${name}.start ${OLD} </dev/null >>${folder}/${name}.log 2>&1 &`;
  const started = await run(host.enter(['sh', '-c', script]), { timeoutMs: 10_000 });
  expect(started, started.stderr).toMatchObject({ exitCode: 0 });
}

async function versions(): Promise<string[]> {
  const socket = fixture.lab.host('h1').paths.apiSocket;
  const { items } = (await mustCall(socket, { method: 'GET', path: '/api/v1/nodes' })) as {
    items: { description?: { engine: { version: string } } }[];
  };
  return items.map(({ description }) => description?.engine.version ?? '');
}

const upgrade = (...args: readonly string[]): Promise<CommandResult> =>
  run(
    [
      ...[process.execPath, '--', SWARM_CLI],
      ...['--host', `unix://${fixture.lab.host('h1').paths.apiSocket}`, 'upgrade', ...args],
    ],
    { timeoutMs: 300_000 },
  );

/** Returns the ids and names of the running containers of all hosts. */
async function containers(): Promise<string[]> {
  const lists = await Promise.all(
    fixture.lab.hosts.map(({ paths }) =>
      mustCall(paths.dockerSocket, { method: 'GET', path: '/containers/json' }),
    ),
  );
  return (lists.flat() as { Id: string; Names: string[] }[])
    .map(({ Id, Names }) => `${Id} ${Names.join()}`)
    .sort();
}

beforeAll(async () => {
  chmodSync(folder, 0o755);
  [OLD, NEW].forEach(createPackage);
  writeCommands();
  await Promise.all(HOSTS.map(restart));
  // A dry run starts the CLI, so this cheaper check comes first.
  await waitUntil(
    'all hosts run the old version',
    async () =>
      (await versions().catch(() => [])).filter((version) => version === OLD).length === HOSTS.length,
    { timeoutMs: 120_000, everyMs: 300 },
  );
  let output = '';
  await waitUntil(
    'four hosts can be upgraded',
    async () => {
      const { exitCode, stdout, stderr } = await upgrade('--dry-run', packageOf(NEW));
      output = stdout + stderr;
      return exitCode === 0 && !output.includes('not upgraded') && !output.includes('cannot start');
    },
    // All four hosts start at once, and another lab may be running.
    { timeoutMs: 180_000, everyMs: 2_000 },
  ).catch((error: unknown) => {
    const logs = HOSTS.map(
      (name) => `== ${name}\n${readFileSync(`${folder}/${name}.log`, 'utf8').slice(-2000)}`,
    );
    process.stderr.write(`${logs.join('\n')}\n`);
    throw new Error(`${errorMessage(error)}:\n${output}`, { cause: error });
  });
  const manager = fixture.lab.host('h1');
  await createWeb(manager);
  await waitUntil('each host runs a task', async () => (await webTasks(manager)).length === HOSTS.length, {
    timeoutMs: 120_000,
    everyMs: 300,
  });
  await untilServed(fixture.lab, HOSTS);
}, 300_000);

/** Runs an upgrade under traffic and asserts that no request fails and no container is replaced. */
async function expectNoDowntime(work: () => Promise<CommandResult>): Promise<CommandResult> {
  const before = await containers();
  expect(before).toHaveLength(HOSTS.length);
  let result: CommandResult | undefined;
  const { http, kept, domain, tcp, udp } = await trafficDuring(fixture.lab, HOSTS, async () => {
    result = await work();
  });
  expect(result, result?.stderr).toMatchObject({ exitCode: 0 });
  expect(domain.failed).toEqual({});
  expect({ http: http.failed, kept: kept.failed, tcp: tcp.failed, udp: udp.failed }).toEqual({
    http: {},
    kept: {},
    tcp: {},
    udp: {},
  });
  expect(http.succeeded).toBeGreaterThan(50);
  // The state of a replaced task shows whether it failed or its node was marked down.
  const tasks = await fixture.docker('h1', 'service ps --no-trunc web');
  expect(await containers(), tasks.stdout + tasks.stderr).toEqual(before);
  return result ?? { exitCode: 0, stdout: '', stderr: '' };
}

const sorted = (names: readonly string[]): readonly string[] => [...names].sort();
/** Returns the nodes in upgrade order. */
const orderOf = ({ stderr }: CommandResult): readonly string[] =>
  stderr.split('\n').flatMap((line) => /^(h\d): upgraded to /.exec(line)?.[1] ?? []);

test('upgrades every host, the leader last, without losing a request', async () => {
  const leader = await fixture.leader('h1');
  const output = await expectNoDowntime(() => upgrade('--monitor', MONITOR, packageOf(NEW)));
  const order = orderOf(output);
  expect(sorted(order)).toEqual(HOSTS);
  expect([order[0], order[3]]).toEqual(['h4', leader]);
  expect(await versions()).toEqual(HOSTS.map(() => NEW));
});

test('a failed installation stops a downgrade before any host changes, and resume completes it', async () => {
  const command = join(folder, 'install');
  const script = readFileSync(command, 'utf8');
  writeFileSync(command, '#!/bin/sh\necho "no room on /usr" >&2\nexit 4\n');
  const stopped = await upgrade('--monitor', MONITOR, packageOf(OLD));
  expect(stopped.exitCode).toBe(6);
  expect(stopped.stderr).toMatch(/stopped at h4: the installer exited with code 4: no room on \/usr/);
  expect(await versions()).toEqual(HOSTS.map(() => NEW));
  writeFileSync(command, script);
  await expectNoDowntime(() => upgrade('resume'));
  expect(await versions()).toEqual(HOSTS.map(() => OLD));
});
