import { limitConcurrency } from '@skep/io/concurrency';
import { processTimers } from '@skep/io/timers';
import { until } from '@skep/kernel/testing';
import { pino } from 'pino';
import { describe, expect, onTestFinished, test, vi } from 'vitest';

import { SwarmError, type Timers } from '@skep/kernel';
import type { ContainerHooks, Task, TaskState, TaskStatus } from '@skep/model';
import type { WireTask } from '@skep/wire';

import type {
  ContainerApi,
  ContainerDetails,
  ContainerSummary,
  ExitStatus,
} from '../../engine/api/container-api.ts';
import type { ExecApi } from '../../engine/api/exec-api.ts';
import type { ImageApi } from '../../engine/api/image-api.ts';
import { ImagePuller } from '../pull/image-puller.ts';
import { hostPortsOf } from './host-ports.ts';
import { observe } from './observe-container.ts';
import type { RunnerPorts } from './runner-ports.ts';
import { Sidecars } from './sidecars.ts';
import type { ObservedContainer } from './task-machine.ts';
import { TaskRunner } from './task-runner.ts';
import { TrialQueue } from './trial-queue.ts';
import { VolumeWriters } from './volume-writers.ts';

const log = pino({ level: 'silent' });

/** A fake engine with one container, whose lifecycle the test controls. */
class FakeHost {
  readonly calls: string[] = [];
  readonly reports: string[] = [];
  readonly statuses: TaskStatus[] = [];
  readonly digests: (string | undefined)[] = [];
  image = '';
  hasImage = true;
  pullError: SwarmError | undefined;
  /** Each start fails with the next of these. */
  readonly startErrors: SwarmError[] = [];
  /** Exec results by command name. Other commands never exit. */
  execResults: Readonly<Record<string, { readonly exitCode: number; readonly output: string }>> = {};
  isForgotten = false;
  graceSeconds: number | undefined;
  #isRunning = false;
  #exit: ((exit: ExitStatus) => void) | undefined;

  end(exitCode: number): void {
    this.#isRunning = false;
    this.#exit?.({ exitCode, isOomKilled: false, finishedAtMs: 0, error: '' });
  }

  get ports(): RunnerPorts {
    const containers: Partial<ContainerApi> = {
      create: ({ name, image }) => {
        this.image = image;
        this.calls.push(`create ${name ?? ''}`);
        return Promise.resolve({ id: 'c1', warnings: [] });
      },
      prepare: () => {
        this.calls.push('makeReady');
        return Promise.resolve();
      },
      start: () => {
        this.calls.push('start');
        const error = this.startErrors.shift();
        if (error !== undefined) {
          return Promise.reject(error);
        }
        this.#isRunning = true;
        return Promise.resolve(true);
      },
      stop: (_ref, { timeoutSeconds } = {}) => {
        this.calls.push('stop');
        this.graceSeconds = timeoutSeconds;
        this.end(143);
        return Promise.resolve(true);
      },
      remove: () => {
        this.calls.push('remove');
        return Promise.resolve();
      },
      wait: () =>
        new Promise((resolve) => {
          this.#exit = resolve;
        }),
      inspect: () =>
        Promise.resolve({
          id: 'c1',
          ports: [],
          state: {
            status: this.#isRunning ? 'running' : 'exited',
            pid: 42,
            exitCode: 0,
            isOomKilled: false,
            error: '',
            startedAtMs: 0,
            finishedAtMs: 0,
            health: undefined,
          },
          mounts: [],
        } as unknown as ContainerDetails),
    };
    const images: Partial<ImageApi> = {
      repoDigest: () => 'sha256:local',
      registryDigest: () => Promise.resolve('sha256:remote'),
      has: () => Promise.resolve(this.hasImage),
      pull: () => {
        this.calls.push('pull');
        return this.pullError === undefined
          ? Promise.resolve({ digest: '', imageId: '', isNew: true, reference: '' })
          : Promise.reject(this.pullError);
      },
    };
    const run_: ExecApi['run'] = (_ref, { cmd: [word = ''] }) => {
      this.calls.push(`exec ${word}`);
      const result = this.execResults[word];
      return result === undefined
        ? new Promise(() => undefined)
        : Promise.resolve({
            exitCode: result.exitCode,
            output: Buffer.from(result.output),
            isTimedOut: false,
          });
    };
    return {
      containers: containers as ContainerApi,
      execs: { run: run_ },
      volumes: { acquire: () => Promise.resolve('') },
      puller: new ImagePuller(images as ImageApi, { log, nowMs: () => 0 }),
      starts: limitConcurrency(1),
      leases: { stateOf: () => undefined, startOptionsOf: () => ({}) },
      sidecars: new Sidecars(new Map()),
      trials: new TrialQueue(1, processTimers),
      writers: { busyVolume: () => undefined, changed: () => undefined },
      node: () => ({ id: 'n1', hostname: 'h1', os: 'linux', architecture: 'x86_64' }),
      payloads: () => ({ secrets: new Map(), configs: new Map() }),
      networkReady: () => Promise.resolve(),
      withdrawn: () => Promise.resolve(),
      report: (_taskId, status, { imageDigest }) => {
        this.digests.push(imageDigest);
        this.reports.push(status.state);
        this.statuses.push(status);
      },
      onRemoved: () => {
        this.isForgotten = true;
      },
      nowMs: () => 1,
      timers: processTimers,
      log,
    };
  }
}

function newTask(desiredState: TaskState, image = 'busybox@sha256:1'): Task {
  return {
    id: 't1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    serviceId: 's1',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    spec: { container: { image } },
    specVersion: 1,
    status: { state: 'assigned', atMs: 0, message: '' },
    desiredState,
    networks: [],
  };
}

function run(
  host: FakeHost,
  task: WireTask,
  container: ObservedContainer = { kind: 'none' },
  status = task.status,
): TaskRunner {
  const runner = new TaskRunner(host.ports, { task, status, container });
  runner.reconcile();
  return runner;
}

describe('TaskRunner', () => {
  test('notices that a container became healthy before the runner watched it', async () => {
    const host = new FakeHost();
    const { ports } = host;
    ports.containers.inspect = () =>
      Promise.resolve({ state: { health: { status: 'healthy' } } } as ContainerDetails);
    const task = newTask('running');
    const container = { kind: 'running', id: 'c1', pid: 42, health: 'starting' } as const;
    new TaskRunner(ports, { task, status: { ...task.status, state: 'starting' }, container }).reconcile();
    await expect.poll(() => host.reports).toContain('running');
  });

  test('rejects a task of an update that fails its check, without reporting it ready', async () => {
    const host = new FakeHost();
    const { ports } = host;
    ports.containers.check = () => Promise.reject(new SwarmError('invalid_argument', 'no such user'));
    const task = { ...newTask('ready'), preflight: { heldPorts: [], hasNewLogReceiver: false } };
    new TaskRunner(ports, { task, status: task.status, container: { kind: 'none' } }).reconcile();
    await until(() => host.reports.length === 3);
    expect(host.reports).toEqual(['accepted', 'preparing', 'rejected']);
    expect(host.statuses.at(-1)?.err).toBe('no such user');
  });

  test.each([
    ['web', 1],
    ['web{{.Task.Slot}}', 2],
  ])('two replicas with the host name %s need %i trials, which delay no start', async (hostname, count) => {
    const { starts, trials } = new FakeHost().ports;
    const trial = Promise.withResolvers<undefined>();
    const check = vi.fn(() => trial.promise);
    const begin = (id: string, desiredState: 'ready' | 'running'): FakeHost => {
      const host = new FakeHost();
      const ports = { ...host.ports, starts, trials };
      ports.containers.check = check;
      const base = newTask(desiredState);
      const spec = { container: { ...base.spec.container, hostname } };
      const task = { ...base, id, spec, preflight: { heldPorts: [], hasNewLogReceiver: false } };
      new TaskRunner(ports, { task, status: task.status, container: { kind: 'none' } }).reconcile();
      return host;
    };
    const replicas = [begin('a', 'ready'), begin('b', 'ready')];
    await until(() => check.mock.calls.length > 0);
    const other = begin('c', 'running');
    await until(() => other.reports.includes('running'));
    trial.reject(new SwarmError('invalid_argument', 'no such user'));
    await until(() => replicas.every(({ reports }) => reports.includes('rejected')));
    expect(check).toHaveBeenCalledTimes(count);
    check.mockResolvedValue(undefined);
    const retry = begin('d', 'ready');
    await until(() => retry.reports.includes('ready'));
  });

  test('proposes a digest, and runs the one that the leader assigns', async () => {
    const host = new FakeHost();
    const runner = run(host, { ...newTask('running', 'app:1'), digestRequest: { mustWait: true } });
    onTestFinished(() => runner.close());
    await until(() => host.digests.includes('sha256:remote'));
    expect(host.calls).toEqual(['pull']);
    runner.assign(newTask('running', 'app:1@sha256:other'));
    await until(() => host.reports.includes('running'));
    expect([host.image, host.digests.at(-1)]).toEqual(['app:1@sha256:other', undefined]);
  });

  test('reports the digest of an adopted container', async () => {
    const host = new FakeHost();
    const task = { ...newTask('running', 'app:1'), digestRequest: { mustWait: false } };
    const runner = run(
      host,
      task,
      { kind: 'running', id: 'c1', pid: 42, health: 'none' },
      { ...task.status, state: 'running' },
    );
    onTestFinished(() => runner.close());
    runner.correctStatus({ isComplete: false });
    await until(() => host.digests.length > 0);
    expect([host.digests, host.calls]).toEqual([['sha256:local'], []]);
  });

  test('reports each state from assignment to exit', async () => {
    const host = new FakeHost();
    run(host, newTask('running'));
    await until(() => host.reports.includes('running'));
    expect(host.calls).toEqual(['create web.1.t1', 'start']);
    host.end(3);
    await until(() => host.reports.includes('failed'));
    expect(host.reports).toEqual(['accepted', 'preparing', 'ready', 'starting', 'running', 'failed']);
    expect(host.statuses.at(-1)).toMatchObject({
      err: 'task: non-zero exit (3)',
      container: { containerId: 'c1', exitCode: 3 },
    });
  });

  test.each([
    ['starts when Docker releases its port', 3, true, ['starting', 'starting', 'running']],
    ['fails if Docker keeps its port', 61, true, ['starting', 'starting', 'failed']],
    ['fails at once if its port is in use on a host without Docker', 1, false, ['starting', 'failed']],
  ])('a task %s', async (_title, failures, isHandover, states) => {
    const host = new FakeHost();
    const details = { port: 8080, reason: 'start.port', params: { port: '8080' }, isHandover };
    const error = new SwarmError('already_exists', 'port is already allocated', { details });
    host.startErrors.push(...Array.from({ length: failures }, () => error));
    const timers: Timers = { after: (_delayMs, retry) => processTimers.after(0, retry) };
    const task = newTask('running');
    new TaskRunner(
      { ...host.ports, timers },
      { task, status: task.status, container: { kind: 'none' } },
    ).reconcile();
    await until(() => host.reports.includes('running') || host.reports.includes('failed'));
    expect(host.reports.slice(3)).toEqual(states);
    expect(host.statuses.slice(4).map(({ reason }) => reason?.code)).toEqual(
      states.slice(1).map((state) => (state === 'running' ? undefined : 'start.port')),
    );
  });

  test('creates the container but does not start it while the desired state is ready', async () => {
    const host = new FakeHost();
    const runner = run(host, newTask('ready'));
    await until(() => host.reports.includes('ready'));
    expect(host.calls).not.toContain('start');
    runner.assign(newTask('running'));
    await until(() => host.reports.includes('running'));
  });

  test('starts a task from the disk only when the leader has assigned it again', async () => {
    const host = new FakeHost();
    const task = newTask('running');
    const runner = new TaskRunner(host.ports, {
      task,
      status: task.status,
      container: { kind: 'none' },
      isRestored: true,
    });
    runner.reconcile();
    await until(() => host.reports.includes('preparing'));
    expect(host.calls).toEqual([]);
    runner.assign(task);
    await until(() => host.reports.includes('running'));
  });

  test('stops the container on shutdown, and removes it when unassigned', async () => {
    const host = new FakeHost();
    const runner = run(host, newTask('running'));
    await until(() => host.reports.includes('running'));
    runner.assign(newTask('shutdown'));
    await until(() => host.reports.includes('shutdown'));
    expect(host.calls).not.toContain('remove');
    runner.unassign();
    await until(() => host.isForgotten);
    expect(host.calls.slice(-2)).toEqual(['stop', 'remove']);
  });

  test('waits for endpoint withdrawal to propagate before the stop signal', async () => {
    const host = new FakeHost();
    const withdrawal = Promise.withResolvers<undefined>();
    const withdrawn = vi.fn(() => withdrawal.promise);
    const task = newTask('running');
    const runner = new TaskRunner(
      { ...host.ports, withdrawn },
      { task, status: task.status, container: { kind: 'none' } },
    );
    runner.reconcile();
    await until(() => host.reports.includes('running'));
    runner.assign({ ...task, desiredState: 'shutdown' });
    await until(() => withdrawn.mock.calls.length === 1);
    expect(host.calls).not.toContain('stop');
    withdrawal.resolve(undefined);
    await until(() => host.reports.includes('shutdown'));
    expect(host.calls).toContain('stop');
  });

  test('rejects the task if its image cannot be pulled', async () => {
    const host = new FakeHost();
    host.hasImage = false;
    host.pullError = new SwarmError('not_found', 'No such image: nope:latest');
    run(host, newTask('running', 'nope:latest'));
    await until(() => host.reports.includes('rejected'));
    expect(host.statuses.at(-1)).toMatchObject({
      err: 'No such image: nope:latest',
      reason: { code: 'image.notfound' },
    });
    expect(host.calls).toEqual(['pull']);
  });

  test('names a mounted image that cannot be pulled in the reason', async () => {
    const host = new FakeHost();
    const { ports } = host;
    vi.spyOn(ports.puller, 'ensure')
      .mockResolvedValueOnce()
      .mockRejectedValue(new SwarmError('not_found', 'No such image'));
    const container = { image: 'web', imageMounts: [{ image: 'site:1', target: '/a' }] };
    const task = { ...newTask('running'), spec: { container } };
    new TaskRunner(ports, { task, status: task.status, container: { kind: 'none' } }).reconcile();
    await until(() => host.reports.includes('rejected'));
    expect(host.statuses.at(-1)?.reason).toMatchObject({ code: 'image.notfound', params: { ref: 'site:1' } });
  });

  test('uses a local tag if the registry is unreachable', async () => {
    const host = new FakeHost();
    host.pullError = new SwarmError('unavailable', 'no route to registry');
    run(host, newTask('running', 'busybox:latest'));
    await until(() => host.reports.includes('running'));
    expect(host.calls).toEqual(['pull', 'create web.1.t1', 'start']);
  });

  test('adopts a running container, and one that exited while swarmd was down', async () => {
    const running: TaskStatus = { state: 'running', atMs: 0, message: 'started' };
    const adopted = new FakeHost();
    run(adopted, newTask('running'), { kind: 'running', id: 'c1', pid: 1, health: 'none' }, running);
    adopted.end(0);
    await until(() => adopted.reports.length > 0);
    expect(adopted.reports).toEqual(['complete']);

    const ended = new FakeHost();
    run(
      ended,
      newTask('running'),
      { kind: 'exited', id: 'c1', exitCode: 9, isOomKilled: false, error: '' },
      running,
    );
    await until(() => ended.reports.length > 0);
    expect(ended.reports).toEqual(['failed']);
    expect(ended.calls).toEqual([]);
  });
});

describe('lifecycle hooks', () => {
  const migrate = { command: ['migrate', '--all'] };
  const withHooks = (hooks: ContainerHooks, desiredState: TaskState = 'running'): Task => ({
    ...newTask(desiredState),
    spec: { container: { image: 'busybox@sha256:1', stopGracePeriodNs: 4e9, hooks } },
  });

  test('reports running after the post_start hooks succeed', async () => {
    const host = new FakeHost();
    host.execResults = { migrate: { exitCode: 0, output: '' }, warm: { exitCode: 0, output: '' } };
    run(host, withHooks({ postStart: [migrate, { command: ['warm'] }] }));
    await until(() => host.reports.includes('running'));
    expect(host.calls).toEqual(['create web.1.t1', 'start', 'exec migrate', 'exec warm']);
  });

  test('fails the task with the name and output of a failed post_start hook', async () => {
    const host = new FakeHost();
    host.execResults = { migrate: { exitCode: 3, output: 'connecting\nno such table\n\n' } };
    run(host, withHooks({ postStart: [migrate, { command: ['warm'] }] }));
    await until(() => host.reports.includes('failed'));
    expect(host.calls.slice(2)).toEqual(['exec migrate', 'stop']);
    expect(host.statuses.at(-1)).toMatchObject({
      err: 'post_start exited with code 3: "migrate --all": connecting; no such table',
      reason: {
        code: 'run.hook',
        params: { hook: 'post_start "migrate --all"', exit: '3', last: 'no such table' },
      },
    });
    expect(host.reports).not.toContain('running');
  });

  test('shuts down a task while a post_start hook is running', async () => {
    const host = new FakeHost();
    const runner = run(host, withHooks({ postStart: [migrate] }));
    await until(() => host.calls.includes('exec migrate'));
    runner.assign(withHooks({ postStart: [migrate] }, 'shutdown'));
    await until(() => host.reports.includes('shutdown'));
  });

  test('reports the exit of a container during a post_start hook as usual', async () => {
    const host = new FakeHost();
    run(host, withHooks({ postStart: [migrate] }));
    await until(() => host.calls.includes('exec migrate'));
    host.end(7);
    await until(() => host.reports.includes('failed'));
    expect(host.statuses.at(-1)?.err).toBe('task: non-zero exit (7)');
  });

  test('reruns post_start hooks after a swarmd restart, unless they had completed', async () => {
    const container = { kind: 'running', id: 'c1', pid: 1, health: 'starting' } as const;
    const task = withHooks({ postStart: [migrate] });
    const before = new FakeHost();
    before.execResults = { migrate: { exitCode: 0, output: '' } };
    run(before, task, container, { state: 'starting', atMs: 0, message: 'starting' });
    await until(() => before.statuses.length > 0);
    expect(before.calls).toEqual(['exec migrate']);
    const after = new FakeHost();
    run(after, task, container, before.statuses.at(-1)).healthChanged('healthy');
    await until(() => after.reports.includes('running'));
    expect(after.calls).toEqual([]);
  });

  test('runs pre_stop hooks within the grace period, and reports a failure', async () => {
    const host = new FakeHost();
    host.execResults = { flush: { exitCode: 1, output: 'disk full' } };
    const hooks = { preStop: [{ command: ['flush'] }, { command: ['never'] }] };
    const runner = run(host, withHooks(hooks));
    await until(() => host.reports.includes('running'));
    runner.assign(withHooks(hooks, 'shutdown'));
    await until(() => host.reports.includes('shutdown'));
    expect(host.calls.slice(2)).toEqual(['exec flush', 'stop']);
    expect(host.graceSeconds).toBe(4);
    expect(host.statuses.at(-1)?.err).toBe('pre_stop exited with code 1: "flush": disk full');
  });

  test('sends the stop signal after a pre_stop hook times out', async () => {
    const host = new FakeHost();
    const waits: number[] = [];
    const timers: Timers = {
      after: (delayMs, callback) => {
        waits.push(delayMs);
        callback();
        return () => undefined;
      },
    };
    let nowMs = 0;
    const task = withHooks({ preStop: [{ command: ['never'] }] }, 'shutdown');
    const status: TaskStatus = { state: 'running', atMs: 0, message: 'started' };
    const container = { kind: 'running', id: 'c1', pid: 1, health: 'none' } as const;
    const ports = { ...host.ports, timers, nowMs: () => (nowMs += 1_000) };
    new TaskRunner(ports, { task, status, container }).reconcile();
    await until(() => host.reports.includes('shutdown'));
    expect(waits[0]).toBeLessThan(2_000);
    expect(host.graceSeconds).toBeGreaterThanOrEqual(2);
    expect(host.statuses.at(-1)?.err).toMatch(/^pre_stop timed out after \d s: "never"$/);
  });
});

test('distinguishes host ports that map to the same container port', () => {
  const port = { protocol: 'tcp', targetPort: 80, publishMode: 'host' } as const;
  const bound = (hostPort: number, hostAddress = '0.0.0.0'): Parameters<typeof hostPortsOf>[1][number] => ({
    containerPort: 80,
    protocol: 'tcp',
    hostAddress,
    hostPort,
  });
  const requested = {
    endpointPorts: [{ ...port, publishedPort: 8081 }, port, { ...port, publishedPort: 8080 }, port],
  };
  const ports = [bound(8080), bound(8081), bound(32_768), bound(32_768, '::'), bound(32_769)];
  expect(hostPortsOf(requested, ports).map(({ publishedPort }) => publishedPort)).toEqual([
    8081, 32_768, 8080, 32_769,
  ]);
  const onAddresses = { endpointPorts: ['10.0.0.5', '127.0.0.1'].map((hostIp) => ({ ...port, hostIp })) };
  const found = hostPortsOf(onAddresses, [bound(32_770, '127.0.0.1'), bound(32_771, '10.0.0.5')]);
  expect(found.map(({ publishedPort }) => publishedPort)).toEqual([32_771, 32_770]);
});

test.each([
  ['', { kind: 'created', id: 'c1' }],
  [
    'no such program',
    { kind: 'exited', id: 'c1', exitCode: 127, isOomKilled: false, error: 'no such program' },
  ],
])('observes a created container with error "%s" as %o', (error, expected) => {
  const state = { status: 'created', exitCode: 127, isOomKilled: false, error };
  expect(observe({ id: 'c1', state } as ContainerSummary)).toEqual(expected);
});

test.each(['create', 'start'])(
  'a volume that blocks the %s of one task does not block others',
  async (step) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const task = newTask('running');
    const mounts = [{ type: 'volume' as const, source: 'db', target: '/data' }];
    const state = { status: task.status, container: { kind: 'none' } } as const;
    const { ports } = new FakeHost();
    const containers = { ...ports.containers, [step]: () => new Promise(() => undefined) };
    const blocked = { ...task, spec: { container: { ...task.spec.container, mounts } } };
    new TaskRunner({ ...ports, containers }, { ...state, task: blocked }).reconcile();
    await vi.advanceTimersByTimeAsync(100);
    const other = new FakeHost();
    new TaskRunner({ ...other.ports, starts: ports.starts }, { ...state, task }).reconcile();
    await vi.advanceTimersByTimeAsync(100);
    expect(other.calls).toEqual([]);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(other.reports).toContain('running');
  },
);

test('starts a task only after a removed task with the same volume has exited', async () => {
  const mounts = [{ type: 'volume' as const, source: 'db', target: '/data' }];
  const task = { ...newTask('running'), spec: { container: { image: 'busybox@sha256:1', mounts } } };
  const [oldHost, newHost] = [new FakeHost(), new FakeHost()];
  const writers = new VolumeWriters({
    ...oldHost.ports,
    stoppingTasks: () => (old.isStopping ? [old.task] : []),
  });
  const start = (host: FakeHost, ports = host.ports): TaskRunner => {
    const container = { kind: 'none' } as const;
    const runner = new TaskRunner({ ...ports, writers }, { task, status: task.status, container });
    runner.reconcile();
    return runner;
  };
  const { ports } = oldHost;
  const ignoresSignal = { ...ports.containers, stop: () => Promise.resolve(true) };
  const old = start(oldHost, { ...ports, containers: ignoresSignal });
  await until(() => oldHost.reports.includes('running'));
  old.unassign();
  start(newHost);
  await until(() => newHost.statuses.at(-1)?.message.includes('previous container that uses db') === true);
  expect(newHost.calls).not.toContain('start');
  oldHost.end(0);
  await until(() => newHost.reports.includes('running'));
});

const NO_COPIES: NonNullable<RunnerPorts['copies']> = {
  fence: (_id, _claims, step) => step(),
  track: () => Promise.resolve(),
  trackLocalPaths: () => Promise.resolve([]),
  slots: {
    targetsOf: () => [],
    keep: () => Promise.resolve({ names: [], hasOthers: false }),
    busyVolume: () => undefined,
  },
};

test('the last status of a task has the volume that it wrote while it stopped', async () => {
  const task = { ...newTask('running'), spec: { container: { image: 'busybox@sha256:1' } } };
  const host = new FakeHost();
  const names: string[] = [];
  const keep = () => Promise.resolve({ names: [...names], hasOthers: false });
  const ports = { ...host.ports, copies: { ...NO_COPIES, slots: { ...NO_COPIES.slots, keep } } };
  const runner = new TaskRunner(ports, { task, status: task.status, container: { kind: 'none' } });
  runner.reconcile();
  await until(() => runner.status.state === 'running');
  expect(runner.status.localData).toBeUndefined();
  names.push('db.1.anonymous.data');
  runner.assign({ ...task, desiredState: 'shutdown' });
  await until(() => runner.status.state === 'shutdown');
  expect(runner.status.localData).toEqual(names);
});

test('waits without a pull or a container while a local volume is fenced', async () => {
  const volume = { labels: { 'skep.disposable': '' } };
  const mounts = [
    { type: 'volume' as const, source: 'db', target: '/data' },
    { type: 'volume' as const, source: 'cache', target: '/cache', volume },
  ];
  const task = { ...newTask('running'), spec: { container: { image: 'busybox@sha256:1', mounts } } };
  const host = new FakeHost();
  let isFenced = true;
  const fence = <T>(_id: string, claims: readonly string[], step: () => Promise<T>): Promise<T> =>
    isFenced
      ? Promise.reject(
          new SwarmError('failed_precondition', `${claims.join()} is stale`, { details: { isFenced } }),
        )
      : step();
  const ports = { ...host.ports, copies: { ...NO_COPIES, fence } };
  const runner = new TaskRunner(ports, { task, status: task.status, container: { kind: 'none' } });
  runner.reconcile();
  await until(() => runner.status.message === 'waiting: db is stale');
  expect(host.calls).toEqual([]);
  isFenced = false;
  await until(() => host.reports.includes('running'));
});
