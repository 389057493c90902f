import { SwarmError, backoffMs, errorMessage, isDeepEqual } from '@skep/kernel';
import type { Heartbeat, HeartbeatStatus } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { decryptCredentials } from '../../cluster/credentials/channel-credentials.ts';
import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../../consensus/leadership/controller.ts';
import type { DeliveryPorts } from './deliver.ts';

/** The delay after the first failure. It doubles, up to the interval. */
const RETRY_MS = 10_000;

export interface HeartbeatPorts extends ControllerPorts, Omit<DeliveryPorts, 'send'> {
  /** Resolves when a majority of the managers has confirmed the leader. */
  readonly confirmQuorum: () => Promise<unknown>;
  /** Makes one call. Rejects with an error whose message is shown to users. */
  readonly send: (heartbeat: Heartbeat, url: string) => Promise<void>;
}

export type HeartbeatLoop = ControllerLoop<HeartbeatController>;

export function heartbeatLoop(ports: HeartbeatPorts): HeartbeatLoop {
  return new ControllerLoop(ports, (term) => new HeartbeatController(ports, term));
}

/** Calls the heartbeat URL. A new leader calls it at once, so a failover causes no gap. */
class HeartbeatController implements Controller {
  readonly #ports: HeartbeatPorts;
  readonly #term: Term;
  #last: { readonly heartbeat: Heartbeat; readonly status: HeartbeatStatus } | undefined;
  #failures = 0;

  constructor(ports: HeartbeatPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
  }

  /** A result that was obtained with other settings does not count. */
  get status(): HeartbeatStatus {
    const last = this.#last;
    return last !== undefined && isDeepEqual(last.heartbeat, this.#settings()) ? last.status : {};
  }

  onSettingsChanged(): void {
    this.#failures = 0;
    this.#term.wake();
  }

  async reconcile(): Promise<number> {
    const heartbeat = this.#settings();
    if (heartbeat === undefined) {
      // A change whose request timed out can be committed without a call of `onSettingsChanged`.
      return RETRY_MS;
    }
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    try {
      await this.send(heartbeat);
      this.#failures = 0;
      return Math.max(0, startMs + heartbeat.intervalMs - clock.monotonicMs());
    } catch {
      this.#failures += 1;
      return backoffMs(this.#failures - 1, { baseMs: RETRY_MS, maxMs: heartbeat.intervalMs });
    }
  }

  /** Makes one call and records its result. @throws SwarmError that describes the failure. */
  async send(heartbeat: Heartbeat): Promise<void> {
    const { clock, log } = this.#ports;
    try {
      await this.#call(heartbeat);
      this.#last = { heartbeat, status: { sentAtMs: clock.nowMs() } };
    } catch (cause) {
      const error = errorMessage(cause);
      if (this.status.error === undefined) {
        log.warn({ reason: error }, 'failed to call the heartbeat URL');
      }
      this.#last = { heartbeat, status: { failingSinceMs: clock.nowMs(), ...this.status, error } };
      throw cause;
    }
  }

  async #call(heartbeat: Heartbeat): Promise<void> {
    const { view, confirmQuorum, send, auditCredentialUse } = this.#ports;
    const cluster = view(requireCluster);
    if (cluster.recovery !== undefined) {
      // A copy that was restored as a test must not hide an outage of the original.
      throw new SwarmError(
        'failed_precondition',
        'heartbeats are paused during disaster recovery; run "swarm recover" or "swarm recover --finish"',
      );
    }
    // A leader that is cut off keeps its role for up to an election timeout.
    await confirmQuorum();
    this.#term.signal.throwIfAborted();
    const { url = '' } = decryptCredentials(cluster, heartbeat.encryptedUrl);
    const use = { target: { kind: 'heartbeat' }, sentTo: heartbeat.host };
    try {
      await send(heartbeat, url);
      auditCredentialUse(use);
    } catch (error) {
      auditCredentialUse({ ...use, error });
      throw error;
    }
  }

  #settings(): Heartbeat | undefined {
    return this.#ports.view((tx) => tx.cluster()?.heartbeat);
  }
}
