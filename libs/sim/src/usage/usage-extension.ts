import type { UsageView } from '@skep/controlplane';
import {
  UsageHistory,
  UsageReplica,
  CLUSTER_SERIES_ID,
  usageDuties,
  type UsageArchive,
  type UsageChanges,
  type UsageKind,
  type UsageLeaderClient,
} from '@skep/controlplane/usage-history';
import { SwarmError } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';

import { FastTime } from '../core/fast-time.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

/** The leader samples twice per simulated second, and followers fetch every 1.5 seconds. */
const SPEED = 20;
const TIMEOUT_MS = 30_000 / SPEED;
const HOUR_MS = 3_600_000;
const STEP_MS = 30_000;

/** Every node reports to every manager, so that only the roles of the duties keep a follower from sampling. */
const USAGE: UsageView = {
  node: () => ({ atMs: 0, everyMs: 10_000, figures: {}, perSecond: { cpuSecondsTotal: 1 } }),
  task: () => undefined,
  route: () => undefined,
  requests: () => undefined,
};

/** A history that reports each sample. */
class ObservedHistory extends UsageHistory {
  onSample: ((kind: UsageKind, atMs: number) => void) | undefined;

  override record(kind: UsageKind, id: string, atMs: number, values: ArrayLike<number>): void {
    this.onSample?.(kind, atMs);
    super.record(kind, id, atMs, values);
  }

  /** Whether the cluster's usage at a time is known, in the fine or in the coarse steps. */
  has(atMs: number): boolean {
    return [atMs, Infinity].some((nowMs) => {
      const steps = this.read('cluster', CLUSTER_SERIES_ID, { fromMs: atMs, untilMs: atMs + 1, nowMs });
      return typeof steps?.column(0, 0)[0] === 'number';
    });
  }
}

/** One manager process. Its history is lost when it crashes. */
interface Manager extends ManagerParts {
  readonly life: number;
  readonly history: ObservedHistory;
  readonly replica: UsageReplica;
  readonly nowMs: () => number;
  /** The time of a step in the last page that it fetched since it last was the leader. */
  fetchedMs?: number | undefined;
  /** The times of the samples of its latest term. */
  sampledMs: number[];
}

/** Runs the usage history controllers with a simulated transport and database. One manager gets two hours of earlier history. */
export class UsageExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  readonly #managers = new Map<string, Manager>();
  readonly #archivedHours = new Set<number>();
  readonly #counts = { usageSamples: 0, usageFetches: 0, usageBackfills: 0, usageHandovers: 0 };
  /** A time within the earlier history. */
  #pastMs = 0;
  /** The earlier history, until the next manager that becomes a follower gets it. */
  #past: UsageChanges | undefined;

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
  }

  start(): void {
    const managers = [...this.#managers.values()];
    const endMs = Math.min(...managers.map(({ nowMs }) => nowMs()));
    const past = new UsageHistory();
    for (let atMs = endMs - 2 * HOUR_MS; atMs < endMs; atMs += STEP_MS) {
      past.record('cluster', CLUSTER_SERIES_ID, atMs, [1]);
    }
    const changes = past.changes({ sinceMs: 0 }, { nowMs: endMs, bytesMax: Infinity });
    const { world, random } = this.#context;
    // Late in the run, so that a follower must backfill the leader instead of waiting to be elected.
    world.queue.after(world.scenario.safetyMs - 10_000 - random.nextInt(30_000), () => {
      this.#past = changes;
    });
    this.#pastMs = endMs - 1.5 * HOUR_MS;
  }

  duties(parts: ManagerParts): Duties {
    const time = this.#time.ports(parts.ports);
    const history = new ObservedHistory();
    const replica = new UsageReplica(history, time.timers);
    const nowMs = (): number => time.clock.nowMs();
    const manager: Manager = { ...parts, life: parts.process.life, history, replica, nowMs, sampledMs: [] };
    this.#managers.set(parts.nodeId, manager);
    history.onSample = (kind, atMs) => this.#onSample(manager, kind, atMs);
    const leaderClient = this.#leaderClient(manager);
    const { leader, follower } = usageDuties(
      { ...parts.ports, ...time, usage: () => USAGE, leaderClient, archive: this.#archive },
      replica,
    );
    const givePast = (): void => {
      if (this.#past !== undefined) {
        this.#context.world.guard(replica.backfill(this.#past));
        this.#past = undefined;
      }
    };
    // Planted fault: the sampler runs on followers.
    const followerDuties = this.#context.plant === 'followerSamplesUsage' ? leader.slice(0, 1) : follower;
    return {
      leader: [{ start: () => this.#onElected(manager), stop: () => undefined }, ...leader],
      follower: [{ start: givePast, stop: () => undefined }, ...followerDuties],
    };
  }

  #onSample(manager: Manager, kind: UsageKind, atMs: number): void {
    if (!manager.isLeader()) {
      this.#fail('anytime_onlyLeaderSamples', `${manager.nodeId} sampled a ${kind} as a follower`);
    }
    if (kind === 'cluster') {
      this.#counts.usageSamples += 1;
      manager.sampledMs.push(atMs);
    }
  }

  #onElected(manager: Manager): void {
    const { nodeId, history, fetchedMs } = manager;
    if (fetchedMs !== undefined) {
      this.#counts.usageHandovers += 1;
      if (!history.has(fetchedMs)) {
        this.#fail(
          'anytime_newLeaderHasHistory',
          `${nodeId} was elected without the usage that it had fetched`,
        );
      }
    }
    manager.fetchedMs = undefined;
    manager.sampledMs = [];
  }

  #fail(property: string, message: string): void {
    this.#context.world.check(() => {
      throw new Violation(property, message);
    });
  }

  readonly #archive: UsageArchive = {
    isAvailable: () => true,
    insert: (rows) => {
      const { world, random } = this.#context;
      if (world.isSafetyPhase && random.chance(0.3)) {
        return Promise.reject(new Error('connection reset'));
      }
      rows.forEach(({ at }) => this.#archivedHours.add(at.getTime() / HOUR_MS));
      return Promise.resolve();
    },
    removeBefore: () => Promise.resolve(),
  };

  #leaderClient(manager: Manager): UsageLeaderClient {
    const { plant } = this.#context;
    return {
      leader: () => {
        const { leader, term } = manager.raftStatus();
        return leader && { nodeId: leader.nodeId, term };
      },
      fetch: async (request) => {
        const page = await this.#call(manager, (leader) => leader.replica.page(request, leader.nowMs()));
        this.#counts.usageFetches += 1;
        if (!manager.isLeader()) {
          manager.fetchedMs = firstStepMs(page) ?? manager.fetchedMs;
        }
        // Planted fault: the follower discards what it has fetched.
        return plant === 'discardFetchedUsage' ? { ...page, series: [] } : page;
      },
      backfill: (page) =>
        this.#call(manager, ({ replica }) => {
          this.#counts.usageBackfills += 1;
          // Planted fault: the leader acknowledges a backfill without merging it.
          if (plant !== 'discardUsageBackfill') {
            this.#context.world.guard(replica.backfill(page));
          }
          return true;
        }),
    };
  }

  /** Runs a request on the manager that the caller takes for the leader. Partitions and crashes cause a timeout. */
  #call<T>(caller: Manager, handle: (leader: Manager) => T): Promise<T> {
    const leader = this.#managers.get(caller.raftStatus().leader?.nodeId ?? '');
    return new Promise((resolve, reject) => {
      caller.process.after(TIMEOUT_MS, () => reject(new SwarmError('deadline_exceeded', 'timed out')));
      if (leader !== undefined) {
        this.#transmit(caller, leader, () => {
          if (leader.isLeader()) {
            const response = handle(leader);
            this.#transmit(leader, caller, () => resolve(response));
          }
        });
      }
    });
  }

  #transmit(from: Manager, to: Manager, onArrival: () => void): void {
    const { world, random } = this.#context;
    world.queue.after(1 + random.nextInt(world.scenario.latencyMs[1]), () => {
      if (!world.network.isCut(world.hostOf(from.nodeId).number, world.hostOf(to.nodeId).number)) {
        to.process.whenAwake(onArrival, to.life);
      }
    });
  }

  problem(): Problem | undefined {
    const managers = [...this.#managers.values()].filter(({ process, life }) => process.life === life);
    const isReplicated = (atMs: number): boolean => managers.every(({ history }) => history.has(atMs));
    const property = 'eventually_usageIsReplicated';
    if (managers.find(({ isLeader }) => isLeader())?.sampledMs.some(isReplicated) !== true) {
      return { property, text: 'no sample of the current leader has reached every manager' };
    }
    // The history is in memory, so it is lost if every manager that has it crashes.
    if (!managers.some(({ history }) => history.has(this.#pastMs))) {
      return undefined;
    }
    if (!isReplicated(this.#pastMs)) {
      return { property, text: 'a manager lacks the earlier history that another one has' };
    }
    return this.#archivedHours.has(Math.floor(this.#pastMs / HOUR_MS))
      ? undefined
      : { property: 'eventually_usageIsArchived', text: 'a completed hour is missing from the database' };
  }

  get figures(): Record<string, number> {
    return { ...this.#counts, usageHours: this.#archivedHours.size };
  }
}

/** Returns the time of the first fine step of the cluster's series in a page. */
function firstStepMs({ series }: UsageChanges): number | undefined {
  const first = series.find(({ key }) => key === `cluster/${CLUSTER_SERIES_ID}`)?.fine?.first;
  return first === undefined ? undefined : first * STEP_MS;
}
