import { errorMessage, type Clock } from '@skep/kernel';
import type { AuditRecord } from '@skep/model';

import type { ChangesState } from '../../consensus/state/state-access.ts';

/** A use that repeats is recorded again after this time. */
const REPEAT_MS = 24 * 60 * 60 * 1000;
const KEYS_MAX = 10_000;

/** A transmission of a secret or stored credentials by a manager. */
export interface CredentialUse {
  readonly target: AuditRecord['target'];
  /** The receiver and the purpose, such as `git.example for stack shop`. */
  readonly sentTo: string;
  /** Absent if it succeeded. */
  readonly error?: unknown;
}

export type CredentialEntry = Pick<AuditRecord, 'action' | 'target' | 'outcome' | 'detail'>;

/** The audit entry of a use: action `<kind>.use`. */
export function credentialEntry({ target, sentTo, error }: CredentialUse): CredentialEntry {
  const failure = error === undefined ? '' : `; failed: ${errorMessage(error).slice(0, 500)}`;
  const outcome = error === undefined ? 'ok' : 'failed';
  return { action: `${target.kind}.use`, target, outcome, detail: `sent to ${sentTo}${failure}` };
}

/**
 * Rate-limits the audit entries of automatic uses: one per day for each credential, receiver and outcome, with a count.
 */
export class RepeatedUses {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #seen = new Map<string, { readonly sinceMs: number; skipped: number }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Calls `write` unless the use was recorded recently. If that fails, the next use is recorded. */
  async record(use: CredentialUse, write: (entry: CredentialEntry) => Promise<unknown>): Promise<void> {
    const key = JSON.stringify([use.target, use.sentTo, use.error === undefined]);
    const nowMs = this.#clock.monotonicMs();
    const seen = this.#seen.get(key);
    if (seen !== undefined && nowMs - seen.sinceMs < REPEAT_MS) {
      seen.skipped += 1;
      return;
    }
    if (this.#seen.size >= KEYS_MAX) {
      this.#seen.clear();
    }
    this.#seen.set(key, { sinceMs: nowMs, skipped: 0 });
    const entry = credentialEntry(use);
    const skipped = seen?.skipped ?? 0;
    const count = skipped === 0 ? '' : ` (${String(skipped)} more since the last entry)`;
    try {
      await write({ ...entry, detail: `${entry.detail ?? ''}${count}` });
    } catch (error) {
      this.#seen.delete(key);
      throw error;
    }
  }
}

interface AuditPorts extends Pick<ChangesState, 'update'> {
  readonly nodeId: string;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly newId: () => string;
  readonly log: { warn(fields: object, message: string): void };
}

/** Returns a function that audits automatic uses on the leader, in the background. Without a quorum it only logs them. */
export function systemCredentialAudit(ports: AuditPorts): (use: CredentialUse) => void {
  const uses = new RepeatedUses(ports.clock);
  const actor = { name: 'system', from: ports.nodeId, via: 'system' } as const;
  return (use) => {
    uses
      .record(use, (audit) => ports.update({ actor, requestId: ports.newId(), audit }, () => undefined))
      .catch((error: unknown) => {
        ports.log.warn(
          { ...credentialEntry(use), reason: errorMessage(error) },
          'failed to write the audit log entry',
        );
      });
  };
}
