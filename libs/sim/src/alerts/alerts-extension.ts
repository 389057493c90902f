import type { EventDraft, UsageView } from '@skep/controlplane';
import { HealthMonitor } from '@skep/controlplane/health';
import { notificationDuties, encryptCredentials, type Message } from '@skep/controlplane/notifications';
import { SwarmError } from '@skep/kernel';
import type { Cluster, NotificationState } from '@skep/model';
import { setNotificationChannel } from '@skep/orchestrator/admin/cluster/notification';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { AlertReceiver } from './alert-receiver.ts';

/** A threshold alert fires after 10 simulated seconds and resolves after 2. */
const SPEED = 60;
const CHANNEL = 'ops';
const SENT_PREFIX = `Sent to ${CHANNEL}: `;
const VOLUME_EVENTS_PER_MINUTE = 4;
/** Keeps the backoff shorter than a run. */
const FAILURES_PER_MESSAGE_MAX = 3;

const RESOURCES = ['disk', 'cpu', 'memory'] as const;
type Resource = (typeof RESOURCES)[number];

/** One resource of each node is exhausted once per run, and stays so until its alert is committed. */
interface Incident {
  readonly resource: Resource;
  readonly startMs: number;
  endMs?: number;
  isResolved?: boolean;
}

/**
 * Runs the notification controller against an unreliable receiver. Every recorded message must arrive, also across
 * failovers. It may arrive again only with the same ID.
 */
export class AlertsExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  readonly #receiver = new AlertReceiver();
  readonly #incidents = new Map<string, Incident>();
  /** Failed attempts by message ID. */
  readonly #failures = new Map<string, number>();
  #termCount = 0;
  #volumeCount = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
  }

  setUp(tx: WriteTx): void {
    setNotificationChannel(tx, {
      name: CHANNEL,
      place: { type: 'webhook', form: 'json', host: 'receiver' },
      least: 'info',
      language: 'en',
      setAtMs: 0,
      sealed: encryptCredentials(requireCluster(tx), {}, (count) => new Uint8Array(count)),
    });
  }

  start(): void {
    const { world, random, plant } = this.#context;
    // The seeds in plants.itest.ts were found with full disks. Other alerts have another timing.
    const resources: readonly Resource[] = plant === undefined ? RESOURCES : ['disk'];
    for (const [index, { nodeId }] of world.hosts.entries()) {
      this.#incidents.set(nodeId, {
        resource: resources[index % resources.length] ?? 'disk',
        startMs: world.queue.nowMs + random.nextInt(world.scenario.safetyMs - 30_000),
      });
    }
    schedulePoisson(
      { queue: world.queue, random, isOn: () => world.isSafetyPhase },
      VOLUME_EVENTS_PER_MINUTE,
      () => {
        this.#volumeCount += 1;
        const target = { kind: 'volume', name: `volume${String(this.#volumeCount)}` };
        const event = {
          type: 'event',
          action: 'volume.removed',
          severity: 'warning',
          target,
          message: '',
        } as const;
        world.guard(world.requests.command((tx) => tx.record({ ...event, atMs: this.#time.from(tx.nowMs) })));
      },
    );
  }

  duties(manager: ManagerParts): Duties {
    const { nodeId, ports, watch } = manager;
    let term = 0;
    let inherited: Cluster['notified'];
    let planted: Cluster['notified'];
    const plantedView = <T extends ReadTx>(tx: T): T => {
      const cluster = tx.cluster();
      const notified = planted;
      return notified !== undefined && cluster !== undefined && cluster.notified === inherited
        ? withOverrides(tx, { cluster: () => ({ ...cluster, notified }) } as Partial<T>)
        : tx;
    };
    const health = new HealthMonitor({
      ...this.#time.ports(ports),
      view: (fn) => ports.view((tx) => fn(plantedView(tx))),
      observe: () => ({ isLeader: true, usage: this.#usage }),
    });
    const { leader, follower } = notificationDuties({
      ...ports,
      ...this.#time.ports(ports),
      hostname: nodeId,
      watch,
      view: (fn) => ports.view((tx) => fn(plantedView(tx))),
      update: (context, fn) =>
        ports.update(context, (tx) => {
          const value = fn(plantedView(tx));
          this.#sendUncommitted(tx);
          return value;
        }),
      health: () => health.report(),
      send: (_destination, _credentials, message) => this.#send(manager, message, term),
      auditCredentialUse: () => undefined,
    });
    const start = (): void => {
      term = this.#termCount += 1;
      inherited = ports.view((tx) => tx.cluster()?.notified);
      planted = inherited && this.#plantedState(inherited);
    };
    return { leader: [{ start, stop: () => undefined }, ...leader], follower };
  }

  /** Planted faults: a new leader does not see which alerts its predecessors have sent, or have still to send. */
  #plantedState(inherited: NotificationState): NotificationState | undefined {
    const { plant } = this.#context;
    if (plant === 'forgetQueuedAlerts') {
      return { ...inherited, queue: [] };
    }
    return plant === 'forgetSentAlerts' ? { ...inherited, things: {} } : undefined;
  }

  /** Planted fault: messages are sent when their record is planned. */
  #sendUncommitted(tx: ReadTx): void {
    const { plant, world } = this.#context;
    for (const { body } of plant === 'sendAlertBeforeCommit' ? (tx.cluster()?.notified?.queue ?? []) : []) {
      world.check(() => this.#receiver.receive(JSON.parse(body) as Message, 0));
    }
  }

  readonly #usage: UsageView = {
    task: () => undefined,
    route: () => undefined,
    requests: () => undefined,
    node: (nodeId) => {
      const { resource, startMs = Infinity, endMs = Infinity } = this.#incidents.get(nodeId) ?? {};
      const { nowMs } = this.#context.world.queue;
      const free = (of: Resource): number => (of === resource && nowMs >= startMs && nowMs < endMs ? 1 : 50);
      return {
        atMs: 0,
        everyMs: 10_000,
        figures: {
          diskBytes: 100,
          diskFreeBytes: free('disk'),
          memoryBytes: 100,
          memoryFreeBytes: free('memory'),
          cpus: 100,
        },
        perSecond: { cpuSecondsTotal: 100 - free('cpu') },
      };
    },
  };

  /** Delivers a request. While faults are injected, the request or its response may be lost. */
  async #send({ process }: ManagerParts, message: Message, term: number): Promise<void> {
    const { world, random, plant } = this.#context;
    const failures = this.#failures.get(message.id) ?? 0;
    const isFailing = world.isSafetyPhase && failures < FAILURES_PER_MESSAGE_MAX && random.chance(0.3);
    const latencyMs = 1 + random.nextInt(100);
    if (!isFailing || random.chance(0.5)) {
      world.queue.after(latencyMs, () => {
        world.trace.record(world.queue.nowMs, 'alert', message.title);
        world.check(() => this.#receiver.receive(message, term));
      });
    }
    await new Promise<void>((resolve) => process.post(2 * latencyMs, resolve));
    if (!isFailing) {
      this.#receiver.onAcknowledged(message, term);
      return;
    }
    this.#failures.set(message.id, failures + 1);
    // Planted fault: a failed request counts as delivered.
    if (plant !== 'ignoreSendFailure') {
      throw new SwarmError('unavailable', 'the receiver did not respond');
    }
  }

  onApplied(tx: ReadTx, { history }: AppliedEntry): void {
    const { world, random } = this.#context;
    const events = history.flatMap(({ record }) => (record.type === 'event' ? record : []));
    sentTitles(events).forEach((title) => this.#receiver.onRecorded(title));
    for (const [nodeId, incident] of this.#incidents) {
      const alert = tx.cluster()?.notified?.things[`${incident.resource}:${nodeId}`];
      if (alert !== undefined) {
        incident.endMs ??= world.queue.nowMs + random.nextInt(30_000);
        incident.isResolved = alert.overMs !== undefined;
      }
    }
  }

  problem(): Problem | undefined {
    const open = [...this.#incidents].find(([, { isResolved }]) => isResolved !== true);
    if (open !== undefined) {
      return {
        property: 'eventually_alertsResolve',
        text: `the ${open[1].resource} alert of ${open[0]} has not fired and resolved`,
      };
    }
    const title = this.#receiver.missingTitle;
    return title === undefined
      ? undefined
      : { property: 'eventually_alertsAreDelivered', text: `no leader has delivered "${title}"` };
  }

  get figures(): Record<string, number> {
    const receiver = this.#receiver;
    return {
      alerts: receiver.messageCount,
      alertsFired: receiver.countOf('problem'),
      alertsResolved: receiver.countOf('over'),
      alertEvents: receiver.countOf('news'),
      alertRetries: receiver.retryCount,
    };
  }
}

function sentTitles(events: readonly EventDraft[]): string[] {
  return events
    .filter(({ action }) => action === 'notification.sent')
    .map(({ message }) => message.slice(SENT_PREFIX.length));
}
