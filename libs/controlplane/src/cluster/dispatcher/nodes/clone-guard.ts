import { errorMessage, isDeepEqual, type Clock, type Timers } from '@skep/kernel';
import { conditionOf, type Node } from '@skep/model';
import { withClone } from '@skep/orchestrator/admin/nodes/node-clones';
import { encodeFrame, type ManagerMessage } from '@skep/wire';

import { CLOSE_POLICY, type Channel } from '../../../transport/channel.ts';
import type { AgentSession } from '../session/agent-session.ts';
import { replaceConditions } from './node-conditions.ts';
import { gracePeriodMs, systemContext } from './node-status.ts';
import type { NodeUpdatePorts } from './node-update-ports.ts';

/** How long the current session has to prove that it is alive. A dead one delays its successor by at most this. */
const PROBE_MS = 2_000;
/**
 * A clone is reported only if it is still trying after this time, because a late hello can come from a connection that
 * the real agent has abandoned. From the session's own address, that is far more likely than a clone.
 */
const CONFIRM_MS = { otherAddress: 2_000, sameAddress: 10_000 };
/** The condition ends when no clone has tried for this long. An agent retries at least every 15 seconds. */
const EXPIRY_MS = 45_000;
const ADDRESSES_MAX = 8;

interface Ports extends NodeUpdatePorts {
  readonly clock: Clock;
}

interface Sessions {
  readonly timers: Timers;
  of(nodeId: string): AgentSession | undefined;
  /** Records a sign of life, so that a node is not marked down while it waits for the probe. */
  keepAlive(nodeId: string): void;
}

/** A host that requests a session. */
interface Applicant {
  readonly channel: Channel;
  readonly nodeId: string;
}

/**
 * Prevents two hosts with the same identity from stealing the session from each other. An agent closes its connection
 * before it opens another, so a session that still responds after a new hello belongs to another process. That session
 * is kept. A confirmed clone stays rejected until an administrator accepts it, because its volumes are out of date.
 */
export class CloneGuard {
  readonly #ports: Ports;
  readonly #sessions: Sessions;
  /** The admission in progress per node. Two hosts that start together are admitted one after the other. */
  readonly #admissions = new Map<string, Promise<unknown>>();
  /** When each address was first refused in favour of a session. */
  readonly #suspects = new WeakMap<AgentSession, Map<string, number>>();
  readonly #expiries = new Map<string, () => void>();

  constructor(ports: Ports, sessions: Sessions) {
    this.#ports = ports;
    this.#sessions = sessions;
  }

  /** Takes over the conditions that an earlier leader raised. */
  start(nodes: readonly Node[]): void {
    nodes.filter((node) => cloneAddresses(node).length > 0).forEach(({ id }) => this.#expireLater(id));
  }

  stop(): void {
    this.#expiries.forEach((cancel) => cancel());
    this.#expiries.clear();
  }

  /** Whether a connection comes from a host that is on record as a clone of its node. Works on every manager. */
  isKnownClone({ peer, remoteAddress }: Channel): boolean {
    return this.#node(peer?.nodeId ?? '')?.clones?.rejected.includes(remoteAddress) === true;
  }

  /** Calls `open` unless the applicant is a clone. */
  admit(
    applicant: Applicant,
    open: () => Promise<AgentSession | undefined>,
  ): Promise<AgentSession | undefined> {
    const { nodeId } = applicant;
    const earlier = this.#admissions.get(nodeId);
    const decide = (): Promise<AgentSession | undefined> => this.#decide(applicant, open);
    const admission = earlier === undefined ? decide() : earlier.then(decide, decide);
    const forget = (): void => {
      if (this.#admissions.get(nodeId) === admission) {
        this.#admissions.delete(nodeId);
      }
    };
    this.#admissions.set(nodeId, admission);
    admission.then(forget, forget);
    return admission;
  }

  async #decide(
    applicant: Applicant,
    open: () => Promise<AgentSession | undefined>,
  ): Promise<AgentSession | undefined> {
    const { channel, nodeId } = applicant;
    const current = this.#sessions.of(nodeId);
    if (this.isKnownClone(channel)) {
      this.#refuse(applicant, current?.remoteAddress ?? this.#node(nodeId)?.clones?.addr ?? '', true);
      return undefined;
    }
    if (current !== undefined) {
      const isAlive = channel.isOpen && (await this.#probe(current));
      if (!channel.isOpen) {
        return undefined;
      }
      if (isAlive) {
        this.#refuse(applicant, current.remoteAddress, this.#isConfirmed(current, channel.remoteAddress));
        return undefined;
      }
    }
    return open();
  }

  /** An agent responds to a request for the logs of an unknown task, with an error. */
  #probe(session: AgentSession): Promise<boolean> {
    const timeoutMs = Math.min(PROBE_MS, (this.#ports.view(gracePeriodMs) * 2) / 3);
    this.#sessions.keepAlive(session.nodeId);
    return new Promise<boolean>((resolve) => {
      const selection = { follow: false, tail: 0, stdout: true, stderr: true };
      const stream = session.streams.open({ kind: 'logs', taskId: '', ...selection });
      const cancel = this.#sessions.timers.after(timeoutMs, () => {
        stream.close();
        this.#sessions.keepAlive(session.nodeId);
        resolve(false);
      });
      stream.onPart(() => resolve(true));
      stream.onClose(() => {
        cancel();
        resolve(false);
      });
      // A session that has no free stream cannot be probed, and is replaced.
    }).catch(() => false);
  }

  #isConfirmed(session: AgentSession, address: string): boolean {
    const nowMs = this.#ports.clock.monotonicMs();
    const suspects = this.#suspects.get(session) ?? new Map<string, number>();
    const firstMs = suspects.get(address) ?? nowMs;
    const ageMs = nowMs - firstMs;
    const isCurrent = ageMs <= EXPIRY_MS || cloneAddresses(this.#node(session.nodeId)).includes(address);
    this.#suspects.set(session, suspects.set(address, isCurrent ? firstMs : nowMs));
    return (
      isCurrent && ageMs >= CONFIRM_MS[address === session.remoteAddress ? 'sameAddress' : 'otherAddress']
    );
  }

  #refuse({ channel, nodeId }: Applicant, addr: string, isConfirmed: boolean): void {
    const cloneAddr = channel.remoteAddress;
    channel.send(encodeFrame({ t: 'cloned', addr, cloneAddr } satisfies ManagerMessage));
    channel.close(CLOSE_POLICY, `this node is already connected from ${addr}`);
    const node = this.#node(nodeId);
    const isListed = cloneAddresses(node).includes(cloneAddr);
    if (!isListed) {
      this.#ports.log.warn({ nodeId, addr, cloneAddr }, 'rejected a second host with the identity of a node');
    }
    if (!isConfirmed) {
      return;
    }
    this.#expireLater(nodeId);
    const hasRoom = cloneAddresses(node).length < ADDRESSES_MAX;
    const isRecorded = node === undefined || isDeepEqual(withClone(node, addr, cloneAddr), node.clones);
    if ((!isListed && hasRoom) || connectedAddress(node) !== addr || !isRecorded) {
      this.#store(nodeId, { addr, cloneAddr });
    }
  }

  #expireLater(nodeId: string): void {
    this.#expiries.get(nodeId)?.();
    const cancel = this.#sessions.timers.after(EXPIRY_MS, () => {
      this.#expiries.delete(nodeId);
      if (cloneAddresses(this.#node(nodeId)).length > 0) {
        this.#store(nodeId, undefined);
        // In case that write fails.
        this.#expireLater(nodeId);
      }
    });
    this.#expiries.set(nodeId, cancel);
  }

  /** Records a clone and raises the condition. Without one, it clears only the condition. */
  #store(nodeId: string, clone: { readonly addr: string; readonly cloneAddr: string } | undefined): void {
    this.#ports
      .update(systemContext(this.#ports), (tx) => {
        const node = tx.get('node', nodeId);
        if (node === undefined) {
          return;
        }
        if (clone === undefined) {
          replaceConditions(tx, node, [], (kind) => kind === 'cloned');
          return;
        }
        const { addr, cloneAddr } = clone;
        const addresses = [...new Set([...cloneAddresses(node), cloneAddr])].slice(0, ADDRESSES_MAX);
        const observed = [{ kind: 'cloned', params: { addr, cloneAddr: addresses.join(', ') } }];
        const updated = tx.update('node', { ...node, clones: withClone(node, addr, cloneAddr) });
        replaceConditions(tx, updated, observed, (kind) => kind === 'cloned');
      })
      .catch((error: unknown) => {
        this.#ports.log.warn({ nodeId, err: errorMessage(error) }, 'failed to store node conditions');
      });
  }

  #node(nodeId: string): Node | undefined {
    return this.#ports.view((tx) => tx.get('node', nodeId));
  }
}

function connectedAddress(node: Node | undefined): string | undefined {
  return conditionOf(node, 'cloned')?.params?.['addr'];
}

function cloneAddresses(node: Node | undefined): string[] {
  return conditionOf(node, 'cloned')?.params?.['cloneAddr']?.split(', ') ?? [];
}
