import { Readable } from 'node:stream';

import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import {
  GitSyncController,
  type GitBuildRequest,
  type GitOpsPorts,
  type GitSettings,
} from '@skep/controlplane/gitops';
import { StackDeployer, inProcessStackPorts, type Requester } from '@skep/controlplane/stacks';
import { SwarmError } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';
import { deployStack } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx, WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { assertImagesMatchCommit, fakeBuildEvents } from './fake-builds.ts';
import { FakeRepository, commitOf } from './fake-repository.ts';

/** A poll times out after 6 simulated seconds, and a failed one is first retried after 6. */
const SPEED = 10;
const PUSHES_PER_MINUTE = 20;
const WEBHOOK_RETRY_MS = 500;
const FIX_DELAY_MS = 4000;
const CALLER: Requester = {
  actor: { name: 'system', from: 'sim', via: 'system' },
  requestId: 'gitops',
};
const BARRIER = { action: 'barrier', severity: 'info', target: { kind: 'cluster' }, message: '' } as const;

interface SyncedStack {
  readonly name: string;
  readonly settings: GitSettings;
  readonly repository: FakeRepository;
  /** The latest committed revision, and the number of its commit. */
  deployed: { readonly revision: number; readonly commit: number };
}

interface Manager extends ManagerParts {
  readonly life: number;
  readonly loop: ControllerLoop<GitSyncController<Requester>>;
}

/**
 * Runs Git sync and the stack deployer for two stacks: one is polled, and one has only a webhook. Commits must be
 * deployed at most once and in order, and each head must be deployed in the end. In half of the runs, they build their
 * images.
 */
export class GitOpsExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  readonly #polled: SyncedStack;
  readonly #hooked: SyncedStack;
  readonly #stacks: readonly SyncedStack[];
  /** The latest process of each manager. */
  readonly #managers = new Map<string, Manager>();
  readonly figures = {
    gitDeploys: 0,
    gitWebhooks: 0,
    gitFailures: 0,
    gitFailovers: 0,
    gitBuilds: 0,
    gitBuildFailures: 0,
  };
  /** Set in half of the runs only, because some checkers of other features need a leader that stays in office. */
  readonly #hasFailovers: boolean;
  /** The highest Raft term in which Git sync has started. */
  #newestTerm = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
    this.#hasFailovers = context.random.chance(0.5);
    // The other planted faults need no builds, and their recorded seeds must keep detecting them.
    const { plant, random } = context;
    const hasBuilds = plant === undefined ? random.chance(0.5) : plant === 'buildPreviousCommit';
    const build = hasBuilds ? { build: {} } : {};
    this.#polled = syncedStack('polled', { everyMs: 30_000, ...build });
    this.#hooked = syncedStack('hooked', { webhookSecret: 'secret', ...build });
    this.#stacks = [this.#polled, this.#hooked];
  }

  setUp(tx: WriteTx): void {
    for (const { name, settings } of this.#stacks) {
      const git = { ...settings, paths: ['compose.yaml'], commit: commitOf(0), deployedAtMs: 0, revision: 1 };
      const objects = { networks: [], secrets: [], configs: [], services: [] };
      deployStack(tx, { ...objects, name, git, deployedBy: 'system' }, { newId: () => `stack${name}` });
    }
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    schedulePoisson(schedule, PUSHES_PER_MINUTE, () => this.#push(this.#polled));
    schedulePoisson(schedule, PUSHES_PER_MINUTE, () => this.#pushWithWebhook());
    schedulePoisson(schedule, PUSHES_PER_MINUTE / 4, () => this.#syncManually(random.pick(this.#stacks)));
  }

  duties(manager: ManagerParts): Duties {
    const state = { ...manager.ports, ...this.#state(manager) };
    const ports: GitOpsPorts<Requester> = {
      ...state,
      ...this.#time.ports(manager.ports),
      stacks: new StackDeployer(inProcessStackPorts(state, () => this.#delay(manager))),
      confirmLeadership: () => this.#confirmLeadership(manager),
      withRepository: ({ address }, signal, work) => {
        const { repository } = address.url.includes('polled') ? this.#polled : this.#hooked;
        return work(repository.connect(() => this.#respond(manager, signal), this.#lag()));
      },
      withContexts: async (_commit, signal, work) => {
        await this.#respond(manager, signal);
        return work({ pack: ({ options }) => Promise.resolve({ options, input: Readable.from([]) }) });
      },
      hasImage: () => Promise.resolve(true),
      runBuild: (request) => this.#build(manager, request),
      callerFor: () => CALLER,
      addressCheck: () => undefined,
      audit: {
        recordCredentialUse: () => Promise.resolve(),
        recordRepeatedCredentialUse: () => Promise.resolve(),
      },
    };
    const loop = new ControllerLoop(ports, (term) => {
      this.#onTermStart(manager);
      return new GitSyncController(ports, term);
    });
    this.#managers.set(manager.nodeId, { ...manager, life: manager.process.life, loop });
    return { leader: [loop] };
  }

  /** Some commits do not build. Their author pushes a fix later. */
  #push(stack: SyncedStack): void {
    const { world, random } = this.#context;
    const { repository, settings } = stack;
    repository.push();
    if (settings.build !== undefined && random.chance(0.3)) {
      repository.broken.add(repository.head);
      world.queue.after(FIX_DELAY_MS, () => {
        repository.push();
        if (stack === this.#hooked) {
          this.#sendWebhook();
        }
      });
    }
  }

  /**
   * A build takes as long as a step of a sync, so the leader may change meanwhile. The node may also be lost. The last
   * build of a broken commit fails. Planted fault: a build returns the image of the previous commit.
   */
  #build(manager: ManagerParts, request: GitBuildRequest): ReturnType<typeof fakeBuildEvents> {
    const { world, random, plant } = this.#context;
    const { repository } = request.stack === this.#polled.name ? this.#polled : this.#hooked;
    const commit = Number(request.commit);
    const isBroken = repository.broken.has(commit) && request.options.tags?.[0]?.endsWith('worker') === true;
    const run = async (): Promise<string | undefined> => {
      this.figures.gitBuilds += 1;
      await this.#delay(manager);
      const isLost = world.isSafetyPhase && random.chance(0.05);
      const code = isBroken ? 'failed_precondition' : isLost ? 'unavailable' : undefined;
      this.figures.gitBuildFailures += Number(code !== undefined);
      return code;
    };
    return fakeBuildEvents(request, { run, commit: commit - Number(plant === 'buildPreviousCommit') });
  }

  /** Planted faults: the repository is read from a mirror that is sometimes, or always, behind. */
  #lag(): number {
    const { plant, random } = this.#context;
    return plant === 'fetchFromStaleMirror' ? random.nextInt(3) : Number(plant === 'missHeadCommit');
  }

  /** Planted fault: a manager does not see which commits were deployed before it started. */
  #state({ ports }: ManagerParts): Pick<ControlPlane, 'view' | 'update'> {
    if (this.#context.plant !== 'forgetDeployedCommit') {
      return ports;
    }
    const { revision } = this.#polled.deployed;
    const forgetful = <T extends ReadTx>(tx: T): T => {
      const byName = (kind: 'stack', name: string): unknown => {
        const found = tx.byName(kind, name);
        const isOld = found?.git !== undefined && name === 'polled' && found.revision <= revision;
        return isOld ? { ...found, git: { ...found.git, commit: commitOf(-1) } } : found;
      };
      return withOverrides(tx, { byName } as Partial<T>);
    };
    return {
      view: (fn) => ports.view((tx) => fn(forgetful(tx))),
      update: (context, fn) => ports.update(context, (tx) => fn(forgetful(tx))),
    };
  }

  /** Only a leader with a quorum commits an entry. Planted fault: a deposed leader acknowledges webhooks. */
  async #confirmLeadership({ ports }: ManagerParts): Promise<void> {
    if (this.#context.plant !== 'deposedLeaderAcksWebhook') {
      const { actor, requestId } = CALLER;
      await ports.update({ actor, requestId, events: [BARRIER] }, () => undefined);
    }
  }

  #leaders(): Manager[] {
    return [...this.#managers.values()].filter(
      ({ process, life, isLeader }) => process.isUp && process.life === life && isLeader(),
    );
  }

  /** While a deposed leader has not noticed its successor, it receives a webhook just after the successor's first poll. */
  #onTermStart({ nodeId, raftStatus }: ManagerParts): void {
    const { world } = this.#context;
    this.#newestTerm = Math.max(this.#newestTerm, raftStatus().term);
    const deposed = this.#leaders().find((leader) => leader.nodeId !== nodeId);
    world.queue.after(100, () => {
      if (deposed !== undefined && world.isSafetyPhase) {
        this.#pushWithWebhook(deposed);
      }
    });
  }

  /**
   * Pushes only after the previous push was deployed, because a later webhook would hide a lost one. A given `receiver`
   * gets a webhook in any case.
   */
  #pushWithWebhook(receiver?: Manager): void {
    const { repository, deployed } = this.#hooked;
    if (deployed.commit === repository.head) {
      this.#push(this.#hooked);
      this.#sendWebhook(receiver);
    } else if (receiver !== undefined) {
      this.#sendWebhook(receiver);
    }
  }

  /** Sends a webhook to a manager that considers itself the leader, and repeats it until it is acknowledged. */
  #sendWebhook(receiver = this.#anyLeader()): void {
    const { world, random } = this.#context;
    const newestTerm = this.#newestTerm;
    let isAcknowledged = false;
    receiver?.process.post(1 + random.nextInt(20), () => {
      const { term } = receiver.raftStatus();
      receiver.loop.current?.requestPoll(this.#hooked.name).then(
        () => {
          isAcknowledged = true;
          this.figures.gitWebhooks += 1;
          world.check(() => assertCurrentTerm(term, newestTerm));
        },
        () => undefined,
      );
      if (random.chance(0.3)) {
        this.#syncManually(this.#hooked);
      }
    });
    world.queue.after(WEBHOOK_RETRY_MS, () => {
      if (!isAcknowledged) {
        this.#sendWebhook();
      }
    });
  }

  /** A user requests a sync, or tries to switch to a branch that does not exist. */
  #syncManually({ name, settings }: SyncedStack): void {
    const leader = this.#anyLeader();
    const order = { name, caller: CALLER, timeoutMs: 20_000 };
    const change = this.#context.random.chance(0.5) ? { settings: { ...settings, ref: 'missing' } } : {};
    leader?.process.whenAwake(() => {
      leader.loop.current?.deploy({ ...order, ...change }).catch(() => undefined);
    });
  }

  #anyLeader(): Manager | undefined {
    const leaders = this.#leaders();
    return leaders.length === 0 ? undefined : this.#context.random.pick(leaders);
  }

  /** One round trip to the Git server. While faults are injected, it may fail or hang until it is aborted. */
  async #respond(manager: ManagerParts, signal: AbortSignal): Promise<void> {
    const { world, random } = this.#context;
    const isFailing = world.isSafetyPhase && random.chance(0.1);
    const isHanging = isFailing && random.chance(0.3);
    signal.throwIfAborted();
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
      if (!isHanging) {
        void this.#delay(manager).then(resolve);
      }
    });
    signal.throwIfAborted();
    if (isFailing) {
      this.figures.gitFailures += 1;
      throw new SwarmError('failed_precondition', 'the git server closed the connection');
    }
  }

  /** The latency of one step of a sync. During some slow steps, the leadership moves away and returns. */
  #delay({ nodeId, process }: ManagerParts): Promise<void> {
    const { world, random } = this.#context;
    const isSlow = world.isSafetyPhase && random.chance(0.1);
    const others = [...this.#managers.keys()].filter((other) => other !== nodeId);
    if (this.#hasFailovers && isSlow && others.length > 0 && random.chance(0.3)) {
      const other = random.pick(others);
      this.figures.gitFailovers += 1;
      world.queue.after(0, () => this.#transferLeadership(nodeId, other));
      world.queue.after(1_500, () => this.#transferLeadership(other, nodeId));
    }
    const delayMs = isSlow ? 2_000 + random.nextInt(1_000) : 1 + random.nextInt(50);
    return new Promise((resolve) => process.post(delayMs, resolve));
  }

  #transferLeadership(from: string, to: string): void {
    const { hosts } = this.#context.world;
    const [source, target] = [from, to].map((id) => hosts.find(({ nodeId }) => nodeId === id)?.manager);
    source?.process.whenAwake(() => source.member?.transferLeadership(target?.member?.raftId ?? 0));
  }

  onApplied(tx: ReadTx): void {
    for (const stack of this.#stacks) {
      const { revision = 0, git } = tx.byName('stack', stack.name) ?? {};
      const isDeploy = revision > stack.deployed.revision;
      if (isDeploy) {
        this.#onDeploy(stack, { revision, commit: Number(git?.commit.id) });
      }
      if (git?.build !== undefined) {
        assertImagesMatchCommit(tx, stack.name, { commit: Number(git.commit.id), isDeploy });
      }
    }
  }

  #onDeploy(stack: SyncedStack, deployed: SyncedStack['deployed']): void {
    const { queue, trace } = this.#context.world;
    const previous = stack.deployed.commit;
    const text = `stack ${stack.name} deployed commit ${String(deployed.commit)} after commit ${String(previous)}`;
    trace.record(queue.nowMs, text);
    if (deployed.commit === previous) {
      throw new Violation('anytime_oneDeployPerCommit', text);
    }
    if (deployed.commit < previous) {
      throw new Violation('anytime_commitsDeployInOrder', text);
    }
    stack.deployed = deployed;
    this.figures.gitDeploys += 1;
  }

  problem(): Problem | undefined {
    const behind = this.#stacks.find(({ repository, deployed }) => deployed.commit !== repository.head);
    return behind === undefined
      ? undefined
      : {
          property: 'eventually_headIsDeployed',
          text: `stack ${behind.name} runs commit ${String(behind.deployed.commit)}, not ${String(behind.repository.head)}`,
        };
  }
}

function syncedStack(
  name: string,
  trigger: Pick<GitSettings, 'everyMs' | 'webhookSecret' | 'build'>,
): SyncedStack {
  const owner = { kind: 'local', actor: 'system', name: 'system' } as const;
  return {
    name,
    settings: { ...trigger, address: `https://git.example/${name}.git`, owner, setAtMs: 0 },
    repository: new FakeRepository(trigger.build !== undefined),
    deployed: { revision: 1, commit: 0 },
  };
}

/** A leader that was in office before the webhook was sent may have polled before the push, and will not poll again. */
function assertCurrentTerm(term: number, newestTerm: number): void {
  if (term < newestTerm) {
    const text = `the leader of term ${String(term)} acknowledged a webhook that was sent in term ${String(newestTerm)}`;
    throw new Violation('anytime_webhookReachesLeader', text);
  }
}
