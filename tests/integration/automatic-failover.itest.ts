import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { present } from '@skep/kernel';
import { LEASE_MS } from '@skep/model/task-lease';
import { beforeAll, expect, test } from 'vitest';

import { waitSettled } from './cluster-view.ts';
import { LabFixture } from './lab-fixture.ts';

/** The leases of docs/operations/failover.md. The hosts share a directory, which simulates a network volume. */
const fixture = new LabFixture({ hosts: 5, managers: 3, readsHistory: false });
const MANAGERS = ['h1', 'h2', 'h3'];
const WORKERS = ['h4', 'h5'];
const POLL = { timeout: 90_000, interval: 200 };
const TEST_TIMEOUT_MS = 180_000;
/** Longer than the leader waits for a normal lease. */
const BEYOND_LEASE_MS = LEASE_MS.normal + 8_000;

interface Writer {
  readonly host: string;
  readonly taskId: string;
}

const sharedDirectory = (): string => join(fixture.folder, 'shared');
const lines = (): string[] => readFileSync(join(sharedDirectory(), 'log'), 'utf8').split('\n').slice(0, -1);

/** Returns the writers in the order of their lines. One that overlaps with another appears more than once. */
function writers(): Writer[] {
  return lines()
    .filter((line, index, all) => line !== all[index - 1])
    .map((line) => line.split(' '))
    .map(([host = '', taskId = '']) => ({ host, taskId }));
}

const currentWriter = (): Writer => present(writers().at(-1), 'writer');
const containerOf = ({ taskId }: Writer): string => `db.1.${taskId}`;

async function expectWrites(): Promise<void> {
  const count = lines().length;
  await expect.poll(() => lines().length, POLL).toBeGreaterThan(count + 20);
  const taskIds = writers().map(({ taskId }) => taskId);
  expect(taskIds).toEqual([...new Set(taskIds)]);
}

/** Injects a fault into the writer's host, waits for the next writer, and repairs the fault. */
async function expectFailover(inject: (host: string) => Promise<() => unknown>): Promise<void> {
  const before = currentWriter();
  const repair = await inject(before.host);
  try {
    await expect.poll(() => currentWriter().host, POLL).not.toBe(before.host);
    await expectWrites();
  } finally {
    await repair();
  }
  await waitSettled(fixture.lab);
  await expectWrites();
}

function signalAgent(host: string, signal: NodeJS.Signals): void {
  process.kill(present(fixture.lab.host(host).agent, 'swarmd').pid, signal);
}

beforeAll(async () => {
  mkdirSync(sharedDirectory());
  chmodSync(sharedDirectory(), 0o777);
  await fixture.swarmOk(
    'h1',
    'service create --name db --failover automatic --constraint node.role==worker --stop-signal KILL',
    ...['--restart-max-attempts', '1', '--restart-delay', '10m'],
    ...['--env', 'WRITER={{.Node.Hostname}} {{.Task.ID}}'],
    // All hosts of the lab see this directory, but each takes it for its own disk.
    ...['--label', 'skep.disposable=true'],
    ...['--mount', `type=bind,source=${sharedDirectory()},target=/shared`],
    ...[fixture.image, 'sh', '-c', 'while true; do echo "$WRITER" >> /shared/log; sleep 0.05; done'],
  );
  await waitSettled(fixture.lab);
}, TEST_TIMEOUT_MS);

test(
  'an election, a crash of swarmd and a long restart of swarmd keep the container',
  async () => {
    const { lab } = fixture;
    const before = writers();
    const host = lab.host(currentWriter().host);

    await lab.host(await fixture.leader('h1')).killManager();
    await host.killAgent();
    await host.startAgent();
    // Only time shows that a lease does not end.
    await sleep(BEYOND_LEASE_MS);

    await host.stopAgent();
    await lab.host(await fixture.leader('h1')).killManager();
    await sleep(BEYOND_LEASE_MS);
    await host.startAgent();

    await waitSettled(lab);
    await expectWrites();
    expect(writers()).toEqual(before);
  },
  TEST_TIMEOUT_MS,
);

test(
  'a stack with steps and a sidecar deploys and updates, and its paused containers are fenced',
  async () => {
    const file = join(fixture.folder, 'ledger.yml');
    const common = { image: fixture.image, command: 'sleep 99999', stop_signal: 'SIGKILL' };
    const app = {
      ...common,
      pre_start: [{ command: 'true' }, { command: 'true', per_replica: true }],
      deploy: { labels: { 'skep.failover': 'automatic' }, placement: { constraints: ['node.hostname==h4'] } },
    };
    writeFileSync(
      file,
      JSON.stringify({ services: { app, agent: { ...common, network_mode: 'service:app' } } }),
    );
    const { stdout, stderr } = await fixture.swarm('h1', 'stack plan -c', file, 'ledger');
    expect(stdout + stderr).toContain('when the managers lose their quorum');
    await fixture.swarmOk('h1', 'stack deploy -c', file, 'ledger');
    await fixture.swarmOk('h1', 'service update --force ledger_app');
    await fixture.swarmOk('h1', 'run ledger_app true');
    await waitSettled(fixture.lab);

    const ids = (await fixture.dockerOk('h4', 'ps --quiet --filter name=ledger_')).split('\n');
    expect(ids).toHaveLength(2);
    expect((await fixture.docker('h4', 'restart', ids[0] ?? '')).stderr).toContain('runs only with a lease');
    await fixture.dockerOk('h4', 'pause', ...ids);
    await fixture.lab.switch.partition(['h4'], MANAGERS);
    try {
      await expect.poll(() => fixture.dockerOk('h4', 'ps --quiet --filter name=ledger_'), POLL).toBe('');
    } finally {
      await fixture.lab.switch.heal();
    }
    await waitSettled(fixture.lab);
    await fixture.swarmOk('h1', 'stack rm ledger');
    await waitSettled(fixture.lab);
    await expectWrites();
  },
  TEST_TIMEOUT_MS,
);

test(
  'the writer fails over when swarmd is frozen',
  () =>
    expectFailover((host) => {
      signalAgent(host, 'SIGSTOP');
      return Promise.resolve(() => signalAgent(host, 'SIGCONT'));
    }),
  TEST_TIMEOUT_MS,
);

test(
  'the writer fails over when swarmd stays dead',
  () =>
    expectFailover(async (host) => {
      await fixture.lab.host(host).killAgent();
      return () => fixture.lab.host(host).startAgent();
    }),
  TEST_TIMEOUT_MS,
);

test(
  'the writer fails over after a crash of its host',
  () =>
    expectFailover(async (host) => {
      await fixture.lab.crash(host);
      return () => fixture.lab.start(host);
    }),
  TEST_TIMEOUT_MS,
);

test(
  'the writer fails over after a partition, and its container cannot be started by hand',
  async () => {
    const before = currentWriter();
    await expectFailover(async (host) => {
      await fixture.lab.switch.partition(
        [host],
        [...MANAGERS, ...WORKERS].filter((other) => other !== host),
      );
      await expect
        .poll(async () => (await fixture.swarm('h1', 'why db')).stdout, POLL)
        .toContain(`previous task on ${host} has stopped, or its lease has expired`);
      return () => fixture.lab.switch.heal();
    });
    expect(await fixture.dockerOk('h1', 'service ps --no-trunc db')).toContain('could not renew the lease');
    const { stderr } = await fixture.docker(before.host, 'start', containerOf(before));
    expect(stderr).toContain('runs only with a lease');
  },
  TEST_TIMEOUT_MS,
);

test(
  'the writer stops without a quorum, and starts again with it whatever its restart policy is',
  async () => {
    const { lab } = fixture;
    const before = currentWriter();
    const state = (): Promise<string> =>
      fixture.dockerOk(before.host, 'inspect --format {{.State.Status}}', containerOf(before));
    await lab.switch.partition(['h1'], ['h2', 'h3']);
    await lab.switch.partition(['h2'], ['h3']);
    try {
      await expect.poll(state, POLL).toBe('exited');
    } finally {
      await lab.switch.heal();
    }
    await expect.poll(() => currentWriter().taskId, POLL).not.toBe(before.taskId);
    await expectWrites();
  },
  TEST_TIMEOUT_MS,
);
