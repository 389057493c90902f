import { Readable } from 'node:stream';

import type { BuildEvent, BuildView } from '@skep/contract';
import { SwarmError, present } from '@skep/kernel';
import { globalTimers } from '@skep/kernel/testing';
import type { Deployment, Stack, StackGit } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import { parseCompose, type ComposeText, type ParsedCompose } from '../stacks/parse-compose.ts';
import type { GitStateUpdate, StackDeployer } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { GitSyncController } from './git-sync-controller.ts';
import type { GitBuildRequest, GitOpsPorts, Repository } from './gitops-ports.ts';

const CALLER: Requester = {
  actor: { name: 'ada', from: 'test', via: 'api' },
  requestId: 'request',
};
const GIT: StackGit = {
  address: 'https://git.example/shop.git',
  paths: ['compose.yaml'],
  webhookSecret: 'secret',
  owner: { kind: 'local', actor: 'local:root', name: 'root' },
  setAtMs: 0,
  commit: { id: 'a', subject: '' },
  deployedAtMs: 0,
  revision: 1,
};

/** A leader with a fake store, repository and deployer. */
class Fixture {
  readonly stacks = new Map<string, Stack>();
  readonly deployed: string[] = [];
  readonly deployments = new Map<string, Deployment>();
  head = 'a';
  /** Runs between the fetch and the write. */
  readonly parse = vi.fn(
    (_name: string, { source, isBuilding }: Partial<ComposeText>): Promise<ParsedCompose> =>
      Promise.resolve(
        isBuilding === true
          ? parseCompose({ name: 'shop', source: source ?? '', isBuilding }, new Map())
          : { errors: [], warnings: [], missing: [] },
      ),
  );
  /** The builds that have started. `finish` takes the code of an error. */
  readonly builds: { readonly request: GitBuildRequest; readonly finish: (code?: string) => void }[] = [];
  readonly confirmLeadership = vi.fn(() => Promise.resolve());
  readonly find = vi.fn<Repository['find']>(() => Promise.resolve({ name: 'HEAD', commit: this.head }));
  /** Runs when the context of a build is fetched. */
  readonly fetchContext = vi.fn(() => Promise.resolve());
  readonly loop: ControllerLoop<GitSyncController<Requester>>;

  constructor(names: readonly string[] = ['shop'], git: StackGit = GIT) {
    names.forEach((name) => this.setGit(name, git));
    const ports = this.#ports();
    this.loop = new ControllerLoop(ports, (term) => new GitSyncController(ports, term));
    this.loop.start();
  }

  get controller(): GitSyncController<Requester> {
    return this.loop.current!;
  }

  setGit(name: string, git: StackGit): void {
    this.stacks.set(name, { name, git, revision: git.revision } as Stack);
  }

  /** Blocks the next sync after its fetch. Returns a function that releases it. */
  holdNextSync(): () => void {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    this.parse.mockImplementationOnce(() => promise.then(() => ({ errors: [], warnings: [], missing: [] })));
    return () => resolve(undefined);
  }

  /** Ignores the signal, like a build that completes just as it is cancelled. */
  async *#build(request: GitBuildRequest): AsyncGenerator<BuildEvent> {
    const code = await new Promise<string | undefined>((finish) => this.builds.push({ request, finish }));
    const result =
      code === undefined ? { state: 'complete' } : { state: 'failed', error: { code, message: code } };
    yield { type: 'finished', build: { ...result, images: [{ digest: 'sha256:1' }] } as BuildView };
  }

  #ports(): GitOpsPorts<Requester> {
    const tx = {
      list: (kind: string) => (kind === 'stack' ? [...this.stacks.values()] : []),
      find: () => [],
      byName: (_: string, name: string) => this.stacks.get(name),
      get: () => undefined,
      count: () => 0,
      logIndex: 0,
      deploymentsByTarget: () => [...this.deployments.values()],
      create: (_: string, deployment: Deployment) => this.deployments.set(deployment.id, deployment),
      update: (_: string, stack: Stack) => this.stacks.set(stack.name, stack),
    };
    const file = { type: 'file', size: 0, data: Buffer.from('services: { web: { build: . } }') } as const;
    const repository: Repository = {
      find: this.find,
      fetch: ({ commit }) => Promise.resolve({ id: commit, subject: '' }),
      read: () => Promise.resolve(new Map([['compose.yaml', file]])),
      list: () => Promise.resolve(undefined),
      hostKeys: () => Promise.resolve(undefined),
    };
    const deploy = (
      name: string,
      _body: unknown,
      _caller: unknown,
      follow: GitStateUpdate,
    ): Promise<unknown> => {
      const git = present(follow(this.stacks.get(name), Date.now()), 'the Git state');
      this.setGit(name, git);
      this.deployed.push(git.commit.id);
      return Promise.resolve({ stack: this.stacks.get(name), plan: { warnings: [] } });
    };
    return {
      clock: { nowMs: () => Date.now(), monotonicMs: () => Date.now() },
      timers: globalTimers,
      log: { debug: vi.fn(), info: vi.fn(), warn: vi.fn() },
      view: (fn) => fn(tx as unknown as ReadTx),
      update: (_options, fn) => Promise.resolve({ value: fn(tx as unknown as WriteTx), rev: 0 }),
      stacks: {
        deploy,
        plan: () => ({ blockers: [] }),
        sources: { read: this.parse },
      } as unknown as StackDeployer<Requester>,
      confirmLeadership: this.confirmLeadership,
      withRepository: (_source, _signal, work) => work(repository),
      withContexts: (_commit, _signal, work) =>
        work({
          pack: ({ options }) => this.fetchContext().then(() => ({ options, input: Readable.from([]) })),
        }),
      hasImage: () => Promise.resolve(true),
      runBuild: (request) => this.#build(request),
      newId: () => `id${String(this.find.mock.calls.length)}`,
      callerFor: () => CALLER,
      addressCheck: () => undefined,
      audit: {
        recordCredentialUse: () => Promise.resolve(),
        recordRepeatedCredentialUse: () => Promise.resolve(),
      },
    };
  }
}

const pass = (delayMs: number): Promise<unknown> => vi.advanceTimersByTimeAsync(delayMs);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('polls at the start of a term, and then only after a webhook', async () => {
  const sync = new Fixture();
  sync.head = 'b';
  await pass(0);
  sync.head = 'c';
  await pass(600_000);
  expect(sync.deployed).toEqual(['b']);
  await Promise.all([sync.controller.requestPoll('shop'), sync.controller.requestPoll('shop')]);
  await pass(10_000);
  expect(sync.deployed).toEqual(['b', 'c']);
  expect(sync.find).toHaveBeenCalledTimes(2);
});

test('retries a failed poll with backoff', async () => {
  const sync = new Fixture();
  sync.find.mockRejectedValue(new SwarmError('failed_precondition', 'connection refused'));
  const counts: number[] = [];
  for (let minute = 0; minute < 4; minute += 1) {
    await pass(59_000);
    counts.push(sync.find.mock.calls.length);
  }
  expect(counts).toEqual([1, 2, 2, 3]);
});

test('runs at most four polls at a time', async () => {
  const sync = new Fixture(['a', 'b', 'c', 'd', 'e', 'f']);
  sync.head = 'b';
  const releases = Array.from({ length: 4 }, () => sync.holdNextSync());
  await pass(10_000);
  expect(sync.find).toHaveBeenCalledTimes(4);
  releases.forEach((release) => release());
  await pass(2000);
  expect(sync.deployed).toHaveLength(6);
});

test('a sync from an earlier term does not replace a newer commit', async () => {
  const sync = new Fixture();
  await pass(0);
  sync.head = 'b';
  const release = sync.holdNextSync();
  const stale = sync.controller.deploy({ name: 'shop', caller: CALLER, timeoutMs: 1000, isForced: true });
  await pass(0);
  sync.loop.stop();
  sync.head = 'c';
  sync.loop.start();
  await pass(0);
  release();
  await expect(stale).rejects.toMatchObject({ code: 'not_leader' });
  expect(sync.deployed).toEqual(['c']);
});

test('does not repeat a deploy that was in doubt and commits during the next poll', async () => {
  const sync = new Fixture();
  sync.head = 'b';
  const release = sync.holdNextSync();
  await pass(0);
  sync.setGit('shop', { ...GIT, commit: { id: 'b', subject: '' } });
  release();
  await pass(600_000);
  expect(sync.deployed).toEqual([]);
});

test('polls again for a webhook that arrives during a sync', async () => {
  const sync = new Fixture();
  sync.head = 'b';
  const release = sync.holdNextSync();
  await pass(0);
  sync.head = 'c';
  await sync.controller.requestPoll('shop');
  release();
  await pass(4000);
  expect(sync.deployed).toEqual(['b', 'c']);
});

test('a failed change of the settings keeps a pending webhook', async () => {
  const sync = new Fixture();
  await pass(0);
  sync.head = 'b';
  await sync.controller.requestPoll('shop');
  sync.find.mockRejectedValueOnce(new SwarmError('not_found', 'no such branch'));
  const order = { name: 'shop', caller: CALLER, timeoutMs: 1000, settings: { ...GIT, ref: 'missing' } };
  await expect(sync.controller.deploy(order)).rejects.toThrow('no such branch');
  await pass(4000);
  expect(sync.deployed).toEqual(['b']);
});

test('rejects a webhook unless this manager is confirmed as the leader', async () => {
  const sync = new Fixture();
  sync.confirmLeadership.mockRejectedValueOnce(new SwarmError('unavailable', 'no quorum'));
  await expect(sync.controller.requestPoll('shop')).rejects.toMatchObject({ code: 'unavailable' });
  // A follower can complete the ReadIndex through the new leader.
  sync.confirmLeadership.mockImplementationOnce(() => Promise.resolve().then(() => sync.loop.stop()));
  await expect(sync.controller.requestPoll('shop')).rejects.toMatchObject({ code: 'not_leader' });
});

test.each([
  ['a busy manager', { retryAfterSeconds: 5 }, undefined],
  ['an exhausted address pool', {}, 'exhausted'],
])('%s is recorded on the stack only if waiting does not help', async (_name, details, recorded) => {
  const sync = new Fixture();
  sync.head = 'b';
  sync.parse.mockRejectedValueOnce(new SwarmError('resource_exhausted', 'exhausted', { details }));
  await pass(0);
  expect(sync.stacks.get('shop')?.git?.error?.message).toBe(recorded);
  await pass(600_000);
  expect(sync.deployed).toEqual(['b']);
});

test('a request times out while another sync holds the lock of the stack', async () => {
  const sync = new Fixture();
  sync.head = 'b';
  sync.holdNextSync();
  await pass(0);
  const work = vi.fn(() => Promise.resolve());
  const outcome = sync.controller.withLock('shop', 1000, work).catch((error: unknown) => error);
  await pass(1000);
  expect(await outcome).toMatchObject({ code: 'deadline_exceeded' });
  expect(work).not.toHaveBeenCalled();
});

describe('with builds', () => {
  const BUILDING: StackGit = { ...GIT, build: {} };
  const request = { name: 'shop', caller: CALLER, timeoutMs: 1000 };
  const commitsOf = ({ builds }: Fixture): string[] => builds.map((build) => build.request.commit);

  /** Returns a leader that is building the commit `b`. */
  async function building(): Promise<Fixture> {
    const sync = new Fixture(['shop'], BUILDING);
    sync.head = 'b';
    await pass(0);
    expect([commitsOf(sync), sync.deployed]).toEqual([['b'], []]);
    return sync;
  }

  test('a push during a build is built after that one is deployed', async () => {
    const sync = await building();
    sync.head = 'c';
    await sync.controller.requestPoll('shop');
    await pass(60_000);
    expect(commitsOf(sync)).toEqual(['b']);
    sync.builds[0]!.finish();
    await pass(5000);
    expect([commitsOf(sync), sync.deployed]).toEqual([['b', 'c'], ['b']]);
  });

  test('a manual sync joins the build of its commit, and replaces that of an older one', async () => {
    const sync = await building();
    await expect(sync.controller.deploy(request)).rejects.toMatchObject({ details: { syncId: 'id1' } });
    sync.head = 'c';
    await expect(sync.controller.deploy(request)).rejects.toThrow('are being built');
    await pass(0);
    expect(sync.builds.map((build) => build.request.signal.aborted)).toEqual([true, false]);
    sync.builds.forEach(({ finish }) => finish());
    await pass(0);
    expect(sync.deployed).toEqual(['c']);
  });

  test('a build of an ended term deploys nothing, and the next leader builds again', async () => {
    const sync = await building();
    sync.loop.stop();
    sync.loop.start();
    await pass(0);
    sync.builds[0]!.finish();
    await pass(0);
    expect([commitsOf(sync), sync.deployed]).toEqual([['b', 'b'], []]);
    sync.builds[1]!.finish();
    await pass(0);
    expect(sync.deployed).toEqual(['b']);
  });

  test.each([
    ['unavailable', 2],
    ['failed_precondition', 1],
    ['cancelled', 1],
  ])(
    'after the error %s, polls have started %i builds, and a manual sync starts another',
    async (code, count) => {
      const sync = await building();
      sync.builds[0]!.finish(code);
      await pass(3_600_000);
      expect([sync.builds.length, sync.deployed]).toEqual([count, []]);
      sync.builds.at(-1)!.finish(code);
      await pass(0);
      await sync.controller.deploy(request).catch(() => undefined);
      await pass(0);
      expect(sync.builds).toHaveLength(count + 1);
    },
  );

  test('only the error of a build has the code build_failed', async () => {
    const sync = await building();
    const recorded = async () => {
      await sync.controller.deploy(request).catch(() => undefined);
      await pass(0);
      const { message = '', code } = sync.stacks.get('shop')?.git?.error ?? {};
      return [/no space|no route|refused/.exec(message)?.[0], code];
    };
    sync.builds[0]!.finish('no space');
    expect(await recorded()).toEqual(['no space', 'build_failed']);
    sync.head = 'c';
    sync.fetchContext.mockRejectedValue(new SwarmError('failed_precondition', 'no route'));
    expect(await recorded()).toEqual(['no route', undefined]);
    sync.find.mockRejectedValue(new SwarmError('failed_precondition', 'refused'));
    expect(await recorded()).toEqual(['refused', undefined]);
  });

  test('a build is a deployment: a newer commit supersedes it, and its automatic retries share it', async () => {
    const sync = await building();
    const records = () =>
      [...sync.deployments.values()].map(({ commit, state, phases }) => [
        commit?.id,
        state,
        phases[0]?.state,
      ]);
    expect(records()).toEqual([['b', 'inProgress', 'running']]);
    sync.head = 'c';
    await sync.controller.deploy(request).catch(() => undefined);
    await pass(0);
    sync.builds[0]!.finish();
    sync.builds[1]!.finish('unavailable');
    await pass(120_000);
    sync.builds[2]!.finish('no space');
    await pass(600_000);
    expect(records()).toEqual([
      ['b', 'superseded', 'complete'],
      ['c', 'failed', 'failed'],
    ]);
    expect([...sync.deployments.values()][1]?.failure).toEqual({
      phase: 'build',
      message: expect.stringContaining('no space') as string,
    });
  });

  test('the removal of the stack cancels the build', async () => {
    const sync = await building();
    sync.stacks.delete('shop');
    await pass(2000);
    expect(sync.builds[0]!.request.signal.aborted).toBe(true);
  });

  test('a stack without the setting builds nothing', async () => {
    const sync = new Fixture();
    sync.head = 'b';
    await pass(0);
    expect([sync.builds, sync.deployed]).toEqual([[], ['b']]);
  });
});

test('after the restore of a backup, only a user deploys a commit', async () => {
  const sync = new Fixture();
  const request = { name: 'shop', caller: CALLER, timeoutMs: 1000 };
  sync.head = 'b';
  const release = sync.holdNextSync();
  const overlapping = sync.controller.deploy({ ...request, isPoll: true });
  await vi.advanceTimersByTimeAsync(0);
  sync.stacks.set('shop', { ...sync.stacks.get('shop')!, revision: 2, restoredFrom: 'backup' });
  release();
  await expect(overlapping).rejects.toThrow('restored from a backup');
  await sync.controller.deploy({ ...request, isPoll: true });
  expect(sync.deployed).toEqual([]);
  await sync.controller.deploy(request);
  expect(sync.deployed).toEqual(['b']);
});
