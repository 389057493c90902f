import { HealthMonitor } from '@skep/controlplane/health';
import {
  OutageFile,
  encryptCredentials,
  heartbeatLoop,
  notificationDuties,
  quorumNotifier,
  type Message,
} from '@skep/controlplane/notifications';
import type { LeaderDuty } from '@skep/controlplane/parts';
import { SwarmError, type Prng } from '@skep/kernel';
import { setNotificationChannel } from '@skep/orchestrator/admin/cluster/notification';
import { createSilence } from '@skep/orchestrator/admin/cluster/silence';
import { Violation } from '@skep/orchestrator/checkers';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { silentLog } from '../swarm/silent-log.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

/** The quorum alert fires after 5 simulated seconds. */
const SPEED = 6;
/** A heartbeat is due several times before an isolated leader steps down. */
const HEARTBEAT_SPEED = 40;
const PARTITION_AFTER_MS = 5_000;
const PARTITION_MS = 35_000;
const SILENCE_MS = 20_000;
/** The time for which acknowledgements from before the partition can still commit an entry. */
const IN_FLIGHT_MS = 300;

/** Crashes are the only random fault that removes a quorum, so a run without one has exactly one outage. */
export function drawOutageScenario(random: Prng): SwarmScenario {
  const managers = random.pick([3, 5]);
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers,
    hosts: managers,
    safetyMs: 60_000,
    managerCrashPerMinute: random.pick([0, 8]),
    agentCrashPerMinute: 0,
    powerLossPerMinute: 0,
    absencePerMinute: 0,
    partitionPerMinute: 0,
    pausePerMinute: 0,
    roleChangesPerMinute: 0,
    clockJumpPerMinute: 0,
    lossShare: 0,
    reorderShare: 0,
    slowDiskShare: 0,
  };
}

/** Cuts off the leader with a minority during a silence, and checks the quorum alert and the heartbeats. */
export class OutageExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  /** By node ID. They survive crashes. */
  readonly #files = new Map<string, OutageFile>();
  readonly #attempted = new Set<string>();
  readonly #received = new Set<string>();
  /** The senders of the alerts that are not resolved. */
  readonly #firing = new Set<string>();
  #minority: { readonly nodeIds: readonly string[]; readonly sinceMs: number } | undefined;
  #heartbeat = { count: 0, atMs: 0, nodeId: '' };
  /** When the silence was acknowledged, on the clock of the leader. An alert can be queued until then. */
  #silencedAtMs = Infinity;
  #alertCount = 0;
  #leaderAlertCount = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
  }

  setUp(tx: WriteTx): void {
    const sealed = encryptCredentials(requireCluster(tx), {}, (count) => new Uint8Array(count));
    const place = { type: 'webhook', form: 'json', host: 'receiver' } as const;
    setNotificationChannel(tx, { name: 'ops', place, least: 'info', language: 'en', setAtMs: 0, sealed });
    const heartbeat = { host: 'monitor', intervalMs: 10_000, encryptedUrl: sealed };
    tx.update('cluster', { ...requireCluster(tx), heartbeat });
  }

  start(): void {
    const { world } = this.#context;
    let offsetMs = 0;
    world.requests.retryUntilAcknowledged(
      (tx) => {
        const createdAtMs = this.#time.from(tx.nowMs);
        offsetMs = createdAtMs - world.queue.nowMs * SPEED;
        const expiresAtMs = createdAtMs + SILENCE_MS * SPEED;
        createSilence(tx, {
          id: 's',
          match: {},
          reason: 'move',
          createdBy: 'user',
          createdAtMs,
          expiresAtMs,
        });
      },
      () => {
        this.#silencedAtMs = offsetMs + world.queue.nowMs * SPEED;
        world.queue.after(PARTITION_AFTER_MS, () => this.#partition());
      },
    );
  }

  #partition(): void {
    const { world, random } = this.#context;
    if (!world.isSafetyPhase) {
      return;
    }
    const leader = world.hosts.filter(({ nodeId }) => nodeId === this.#heartbeat.nodeId);
    const others = [...new Set([...leader, ...random.shuffle([...world.hosts])])];
    const side = others.splice(0, Math.floor(others.length / 2));
    const heal = world.network.partition({
      side: side.map(({ number }) => number),
      others: others.map(({ number }) => number),
    });
    this.#minority = { nodeIds: side.map(({ nodeId }) => nodeId), sinceMs: world.queue.nowMs };
    world.queue.after(PARTITION_MS, () => {
      this.#minority = undefined;
      heal();
    });
  }

  duties(manager: ManagerParts): Duties {
    const { world, plant } = this.#context;
    const { nodeId, ports, raftStatus } = manager;
    const storage =
      (plant === 'forgetOutage' ? undefined : this.#files.get(nodeId)) ??
      new OutageFile(undefined, silentLog);
    this.#files.set(nodeId, storage);
    const common = { ...ports, auditCredentialUse: () => undefined };
    // The timers of this duty end with the process.
    quorumNotifier({
      ...common,
      ...this.#time.ports(ports),
      storage,
      view: (fn) =>
        ports.view((tx) =>
          fn(
            plant === 'ignoreSilences'
              ? withOverrides(tx, { cluster: () => ({ ...requireCluster(tx), silences: [] }) })
              : tx,
          ),
        ),
      status: () => {
        const { term, commit, members } = raftStatus();
        const managers = members.map((member) => ({
          ...member,
          isConnected: this.#isConnected(nodeId, member.nodeId),
        }));
        return { nodeId, clusterId: 'sim', term, commitRev: commit, managers };
      },
      frozenSinceMs: () => (raftStatus().leader === undefined ? 0 : undefined),
      send: (_destination, _credentials, message) => this.#send(manager, message),
    }).start();
    const heartbeat = heartbeatLoop({
      ...common,
      ...new FastTime(world.queue, HEARTBEAT_SPEED).ports(ports),
      confirmQuorum: () => (plant === 'skipQuorumCheck' ? Promise.resolve() : confirmByWrite(manager)),
      send: () => {
        world.check(() => this.#onHeartbeat(nodeId));
        return Promise.resolve();
      },
    });
    return { leader: [heartbeat, this.#leaderNotifier(manager)] };
  }

  /** The majority reports the unreachable managers, once the silence has ended. */
  #leaderNotifier(manager: ManagerParts): LeaderDuty {
    const ports = { ...manager.ports, ...this.#time.ports(manager.ports) };
    const usage = { node: () => undefined, task: () => undefined, route: () => undefined };
    const health = new HealthMonitor({ ...ports, observe: () => ({ isLeader: true, usage }) });
    return notificationDuties({
      ...ports,
      hostname: manager.nodeId,
      watch: manager.watch,
      health: () => health.report(),
      auditCredentialUse: () => undefined,
      send: (_destination, _credentials, message) => {
        this.#leaderAlertCount += 1;
        this.#context.world.check(() => this.#checkSilence(manager, message));
        return Promise.resolve();
      },
    }).loop;
  }

  /** After a crash, a manager may learn of a silence only after it has queued its alert. */
  #checkSilence({ nodeId, ports }: ManagerParts, { atMs }: Message): void {
    const silences = ports.view(requireCluster).silences ?? [];
    const isSilenced = silences.some(({ expiresAtMs }) => this.#silencedAtMs <= atMs && atMs < expiresAtMs);
    if (this.#context.world.crashCount === 0 && isSilenced) {
      throw new Violation('anytime_silenceHolds', `${nodeId} sent an alert during a silence`);
    }
  }

  #isConnected(from: string, to: string): boolean {
    const { world, plant } = this.#context;
    const peer = world.hostOf(to);
    return (
      plant !== 'everySurvivorSends' &&
      peer.manager.process.isUp &&
      world.network.areConnected(world.hostOf(from).number, peer.number)
    );
  }

  #onHeartbeat(nodeId: string): void {
    const { queue, isSafetyPhase } = this.#context.world;
    if (
      isSafetyPhase &&
      this.#minority?.nodeIds.includes(nodeId) === true &&
      queue.nowMs > this.#minority.sinceMs + IN_FLIGHT_MS
    ) {
      throw new Violation('anytime_heartbeatNeedsQuorum', `${nodeId} sent a heartbeat from a minority`);
    }
    this.#heartbeat = { count: this.#heartbeat.count + 1, atMs: queue.nowMs, nodeId };
  }

  /** The first attempt of each message may fail. The receiver deduplicates by ID. */
  #send(manager: ManagerParts, message: Message): Promise<void> {
    const { world, random } = this.#context;
    const key = `${manager.nodeId} ${message.id}`;
    if (!this.#attempted.has(key) && random.chance(0.5)) {
      this.#attempted.add(key);
      return Promise.reject(new SwarmError('unavailable', 'the receiver did not respond'));
    }
    if (!this.#received.has(key)) {
      this.#received.add(key);
      world.trace.record(world.queue.nowMs, 'quorum alert', message.title);
      world.check(() => this.#receive(manager, message));
    }
    return Promise.resolve();
  }

  #receive(manager: ManagerParts, message: Message): void {
    const { nodeId } = manager;
    if (message.state === 'over') {
      this.#firing.delete(nodeId);
      return;
    }
    this.#checkSilence(manager, message);
    const isCalm = this.#context.world.crashCount === 0;
    if (this.#firing.has(nodeId) || (isCalm && this.#alertCount > 0)) {
      throw new Violation('anytime_oneQuorumAlert', `${nodeId} sent a second alert about one outage`);
    }
    this.#firing.add(nodeId);
    this.#alertCount += 1;
  }

  problem(): Problem | undefined {
    const { queue, crashCount } = this.#context.world;
    if (this.#firing.size > 0 || (crashCount === 0 && this.#alertCount === 0)) {
      return {
        property: 'eventually_quorumAlertResolves',
        text: 'the quorum alert has not fired and resolved',
      };
    }
    return queue.nowMs - this.#heartbeat.atMs > 1_000
      ? { property: 'eventually_heartbeatsResume', text: 'no leader sends heartbeats' }
      : undefined;
  }

  get figures(): Record<string, number> {
    return {
      leaderAlerts: this.#leaderAlertCount,
      quorumAlerts: this.#alertCount,
      heartbeatCalls: this.#heartbeat.count,
    };
  }
}

/** The simulator has no read index. A committed entry also proves a quorum. */
export function confirmByWrite({ nodeId, ports }: ManagerParts): Promise<unknown> {
  const actor = { name: 'system', from: nodeId, via: 'system' } as const;
  const events = [
    { action: 'quorum.confirmed', severity: 'info', target: { kind: 'cluster' }, message: '' },
  ] as const;
  return ports.update({ actor, requestId: ports.newId(), events }, () => undefined);
}
