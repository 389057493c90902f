import { floatingIpLoop, type HookClient } from '@skep/controlplane/floating-ip';
import { encryptCredentials } from '@skep/controlplane/notifications';
import { SwarmError } from '@skep/kernel';
import { SERVER_ID_LABEL, type MemberState } from '@skep/model/floating-ip';
import { Violation } from '@skep/orchestrator/checkers';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { recordMemberState } from '@skep/orchestrator/features/floating-ip/floating-ip';
import type { ReadTx, WriteTx } from '@skep/store';

import { confirmByWrite } from '../alerts/outage-extension.ts';
import { FastTime } from '../core/fast-time.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const ADDRESS = '203.0.113.7';
/** The leader verifies the address every 12 simulated seconds. */
const SPEED = 5;
const REPORT_INTERVAL_MS = 1000;
const PROXY_FAILURES_PER_MINUTE = 6;
const UNASSIGNMENTS_PER_MINUTE = 2;
/** A decision can be this old when its request is sent, because the leader confirms its quorum in between. */
const DECISION_AGE_MAX_MS = 12_000;

/**
 * Runs the hook against a provider that is slow, fails and loses moves, while proxies fail and users unassign the address.
 * The ID of a server is the ID of its node.
 */
export class FloatingIpExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { addressMoves: 0, providerFailures: 0 };
  readonly #brokenProxies = new Set<string>();
  /** Since when each member is healthy in the committed state. */
  readonly #healthySinceMs = new Map<string, number>();
  #routed: { readonly serverId: string | null; readonly sinceMs: number } = { serverId: null, sinceMs: 0 };
  #recordedHolderId: string | undefined;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  setUp(tx: WriteTx): void {
    const cluster = requireCluster(tx);
    const encryptedToken = encryptCredentials(cluster, { token: 't' }, (count) => new Uint8Array(count));
    const url = 'https://provider/ip';
    const hook = { statusUrl: url, statusField: 'server', assignUrl: url, assignBody: '', encryptedToken };
    tx.update('cluster', { ...cluster, floatingIp: { address: ADDRESS, hook, members: [] } });
  }

  start(): void {
    const { world, random } = this.#context;
    const schedule = { queue: world.queue, random, isOn: () => world.isSafetyPhase };
    schedulePoisson(schedule, PROXY_FAILURES_PER_MINUTE, () => {
      const nodeId = this.#routed.serverId ?? '';
      this.#brokenProxies.add(nodeId);
      world.queue.after(2000 + random.nextInt(10_000), () => this.#brokenProxies.delete(nodeId));
    });
    schedulePoisson(schedule, UNASSIGNMENTS_PER_MINUTE, () => this.#route(null));
    this.#report();
  }

  /** Labels the nodes that have joined, and sends the reports of the agents whose stored state differs. */
  #report(): void {
    const { world } = this.#context;
    world.queue.after(REPORT_INTERVAL_MS, () => this.#report());
    const floatingIp = world.anyLeader()?.replica.store.view().cluster()?.floatingIp;
    for (const { nodeId } of world.hosts.filter(({ agent }) => agent.process.isUp)) {
      const state: MemberState = this.#brokenProxies.has(nodeId) ? 'unhealthy' : 'standby';
      if (floatingIp?.members.find((member) => member.nodeId === nodeId)?.state !== state) {
        world.guard(world.requests.command((tx) => labelAndReport(tx, nodeId, state)));
      }
    }
  }

  duties(manager: ManagerParts): Duties {
    const loop = floatingIpLoop({
      ...manager.ports,
      ...new FastTime(this.#context.world.queue, SPEED).ports(manager.ports),
      watch: manager.watch,
      confirmQuorum: () => confirmByWrite(manager),
      provider: this.#clientOf(manager),
      auditCredentialUse: () => undefined,
    });
    return { leader: [loop] };
  }

  /** Planted faults: a manager assumes that the address is free, or that an accepted move has happened. */
  #clientOf(manager: ManagerParts): HookClient {
    const { world, random, plant } = this.#context;
    let requested: string | undefined;
    return {
      read: async () => {
        const { serverId } = this.#routed;
        await this.#delay(manager);
        if (plant === 'assumeAddressIsFree' && requested === undefined) {
          return null;
        }
        return plant === 'trustAcceptedMove' ? (requested ?? serverId) : serverId;
      },
      assign: (_hook, _token, serverId) => {
        world.check(() => this.#checkMove(manager));
        requested = serverId;
        // The move is independent of the response, and may outlive the leader.
        if (!world.isSafetyPhase || random.chance(0.8)) {
          world.queue.after(random.nextInt(3000), () => this.#route(serverId));
        }
        return this.#delay(manager);
      },
    };
  }

  async #delay({ process }: ManagerParts): Promise<void> {
    const { world, random } = this.#context;
    await new Promise<void>((resolve) => process.post(1 + random.nextInt(500), resolve));
    if (world.isSafetyPhase && random.chance(0.15)) {
      this.figures.providerFailures += 1;
      throw new SwarmError('unavailable', 'the provider failed');
    }
  }

  #route(serverId: string | null): void {
    const { queue, trace } = this.#context.world;
    trace.record(queue.nowMs, 'floating IP', String(serverId));
    this.#routed = { serverId, sinceMs: queue.nowMs };
    this.figures.addressMoves += 1;
  }

  #checkMove({ nodeId }: ManagerParts): void {
    const { serverId, sinceMs } = this.#routed;
    const servingSinceMs = Math.max(sinceMs, this.#healthySinceMs.get(serverId ?? '') ?? Infinity);
    if (this.#context.world.queue.nowMs - servingSinceMs > DECISION_AGE_MAX_MS) {
      throw new Violation(
        'anytime_healthyHolderStays',
        `${nodeId} moved the floating IP from ${String(serverId)}, which is healthy`,
      );
    }
  }

  onApplied(tx: ReadTx): void {
    const floatingIp = tx.cluster()?.floatingIp;
    this.#recordedHolderId = floatingIp?.holderId;
    for (const { nodeId } of this.#context.world.hosts) {
      const node = tx.get('node', nodeId);
      const state = floatingIp?.members.find((member) => member.nodeId === nodeId)?.state;
      if (state !== 'standby' || node?.status.state === 'down' || node?.spec.availability === 'drain') {
        this.#healthySinceMs.delete(nodeId);
      } else if (!this.#healthySinceMs.has(nodeId)) {
        this.#healthySinceMs.set(nodeId, this.#context.world.queue.nowMs);
      }
    }
  }

  problem(): Problem | undefined {
    const { serverId } = this.#routed;
    return serverId === this.#recordedHolderId && this.#healthySinceMs.has(serverId)
      ? undefined
      : {
          property: 'eventually_floatingIpIsServed',
          text: `the provider routes to ${String(serverId)}, and the recorded holder is ${String(this.#recordedHolderId)}`,
        };
  }
}

function labelAndReport(tx: WriteTx, nodeId: string, state: MemberState): void {
  const spec = tx.get('node', nodeId)?.spec;
  if (spec !== undefined && spec.labels?.[SERVER_ID_LABEL] === undefined) {
    tx.patch('node', nodeId, { spec: { ...spec, labels: { ...spec.labels, [SERVER_ID_LABEL]: nodeId } } });
  }
  recordMemberState(tx, nodeId, { address: ADDRESS, state });
}
