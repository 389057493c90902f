import { errorMessage } from '@skep/kernel';
import type { CaRotationResult } from '@skep/model';
import {
  advanceCaRotation,
  caRotationProgress,
  recordCaRotationResult,
  trustedRootsOf,
  type CaRotationEnv,
} from '@skep/orchestrator/admin/cluster/ca-rotation';
import type { AppliedEntry, WriteTx } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';

/** Limits the load on the leader and on an external CA. */
const CONCURRENCY = 32;
const PASS_MS = 250;
/** The delay before a node is tried again. It doubles after each failure. */
const RETRY_MS = 250;
const RETRY_MS_MAX = 10_000;
/** A node closes its session when it removes a root, so its first failures are expected and not shown. */
const FAILURES_IGNORED = 4;
const ERROR_CHARS_MAX = 500;

export interface CaRotationPorts extends ChangesState, ControllerPorts, CaRotationEnv {
  /**
   * Makes a node trust exactly the roots in `caPem`, and use a certificate from the first one. Resolves when that is
   * on its disk and in effect.
   */
  readonly applyTrust: (nodeId: string, caPem: string) => Promise<unknown>;
  readonly onApplied: (callback: (applied: AppliedEntry) => void) => () => void;
}

interface Retry {
  readonly stepId: string;
  readonly failures: number;
  readonly atMs: number;
}

/**
 * Takes every node through the phases of a CA rotation. The phase and the nodes' results are in the store, so a new
 * leader continues. It sleeps while there is no rotation.
 */
export class CaRotationController implements Controller {
  readonly #ports: CaRotationPorts;
  readonly #term: Term;
  readonly #inFlight = new Set<string>();
  readonly #retries = new Map<string, Retry>();
  readonly stop: () => void;

  constructor(ports: CaRotationPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.stop = ports.onApplied(({ events }) => {
      if (events.some((event) => event.kind === 'cluster' && event.new?.caRotation !== undefined)) {
        term.wake();
      }
    });
  }

  async reconcile(): Promise<number | undefined> {
    const ports = this.#ports;
    const cluster = ports.view((tx) => tx.cluster());
    if (cluster?.caRotation === undefined) {
      this.#retries.clear();
      return undefined;
    }
    const { stepId } = cluster.caRotation;
    const nodes = ports.view(caRotationProgress);
    if (nodes.every(({ state }) => state === 'done')) {
      await this.#write((tx) => advanceCaRotation(tx, ports));
      return PASS_MS;
    }
    const nowMs = ports.clock.monotonicMs();
    const due = nodes
      .filter(({ id, state }) => (state === 'pending' || state === 'failed') && !this.#inFlight.has(id))
      .map((node) => ({ ...node, atMs: this.#retryOf(node.id, stepId)?.atMs ?? Number.MIN_SAFE_INTEGER }))
      .filter(({ atMs }) => atMs <= nowMs)
      // Nodes that keep failing must not starve the others.
      .sort((a, b) => a.atMs - b.atMs);
    for (const { id, error } of due.slice(0, CONCURRENCY - this.#inFlight.size)) {
      void this.#updateNode(id, trustedRootsOf(cluster), { stepId, error });
    }
    return PASS_MS;
  }

  #retryOf(nodeId: string, stepId: string): Retry | undefined {
    const retry = this.#retries.get(nodeId);
    return retry?.stepId === stepId ? retry : undefined;
  }

  /** `last` is the node's stored result for this phase. Never rejects. */
  async #updateNode(nodeId: string, caPem: string, last: CaRotationResult): Promise<void> {
    const { stepId } = last;
    this.#inFlight.add(nodeId);
    try {
      await this.#ports.applyTrust(nodeId, caPem);
      await this.#write((tx) => recordCaRotationResult(tx, nodeId, { stepId }));
    } catch (thrown) {
      const failures = (this.#retryOf(nodeId, stepId)?.failures ?? 0) + 1;
      const delayMs = Math.min(RETRY_MS * 2 ** (failures - 1), RETRY_MS_MAX);
      this.#retries.set(nodeId, { stepId, failures, atMs: this.#ports.clock.monotonicMs() + delayMs });
      const error = errorMessage(thrown).slice(0, ERROR_CHARS_MAX);
      if (failures > FAILURES_IGNORED && error !== last.error) {
        this.#ports.log.warn({ nodeId, reason: error }, 'a node failed a phase of the CA rotation; retrying');
        // The next failure writes it again.
        await this.#write((tx) => recordCaRotationResult(tx, nodeId, { stepId, error })).catch(
          () => undefined,
        );
      }
    } finally {
      this.#inFlight.delete(nodeId);
    }
  }

  async #write(change: (tx: WriteTx) => void): Promise<void> {
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      this.#term.signal.throwIfAborted();
      change(tx);
    });
  }
}
