import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';
import type { z } from 'zod';

import { RepeatedUses, credentialEntry, type ControlPlane, type CredentialUse } from '@skep/controlplane';
import { withTimeout } from '@skep/io/timers';
import { defined, errorMessage } from '@skep/kernel';
import { AuditRecord, type Actor } from '@skep/model';

import { sha256Of } from '../access/credential.ts';
import { actorOf, localPrincipal, type Principal } from '../access/principal.ts';
import type { ManagerConfig } from '../core/config.ts';
import { Ids } from '../core/ids.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { CONFIG, CONTROL_PLANE, LOGGER } from '../core/tokens.ts';
import { FROM_HEADER, type Caller } from '../request/request-context.ts';

/** The route to which followers forward audit entries. It is served on the local socket only. */
export const AUDIT_PATH = '/internal/v1/audit';

/** How long a response waits for its audit entry. */
const WAIT_MS = 2000;

/** Size of the cache of audited disclosures. After it overflows, a disclosure may be audited again. */
const DISCLOSURES_MAX = 1000;

/** An audit entry for an action that does not change the state. */
export const AuditNote = AuditRecord.pick({
  action: true,
  target: true,
  outcome: true,
  detail: true,
  detailParts: true,
});
export type AuditNote = z.infer<typeof AuditNote>;

/**
 * Audits actions that do not change the state, such as rejected requests, key reads and backups. It works on any
 * manager. Without a quorum the entry goes to the manager's log, and the action still proceeds.
 */
@Injectable()
export class AuditLog {
  readonly #disclosures = new Set<string>();
  readonly #uses = new RepeatedUses({ monotonicMs: () => performance.now() });

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Resolves when the entry is written or the write has failed. */
  async record(
    { principal, requestId }: Pick<Caller, 'principal' | 'requestId'>,
    note: AuditNote,
  ): Promise<void> {
    try {
      if (!this.leader.hasLeader()) {
        throw new Error('no leader');
      }
      if (this.controlPlane.status().isLeader) {
        await this.write(principal, requestId, note);
        return;
      }
      const { status } = await withTimeout(
        this.controlPlane.forward({
          method: 'POST',
          path: notePath(note),
          headers: { 'x-request-id': requestId, [FROM_HEADER]: principal.from },
          principal,
        }),
        WAIT_MS,
        'the request to the leader timed out',
      );
      if (status > 299) {
        throw new Error(`the leader returned HTTP ${String(status)}`);
      }
    } catch (error: unknown) {
      this.logger.warn(
        { action: note.action, actor: principal.id, from: principal.from, reason: errorMessage(error) },
        'failed to write the audit entry',
      );
    }
  }

  /** Audits the disclosure of a cluster secret. Call it before returning the secret. */
  async recordDisclosure(caller: Caller, action: string, detail?: string): Promise<void> {
    const { principal, requestId } = caller;
    const target = { kind: 'cluster' };
    this.logger.warn({ actor: principal.id, from: principal.from, action, detail, requestId }, 'disclosed');
    await this.record(caller, defined({ action, target, outcome: 'ok', detail }));
  }

  /**
   * Like {@link recordDisclosure}, but skips repeats for the same caller and secret: monitoring tools read the join tokens
   * through Docker's API every few seconds.
   */
  async recordDisclosureOnce(caller: Caller, action: string, secret: string): Promise<void> {
    const { id, from } = caller.principal;
    const key = sha256Of([action, id, from, secret].join('\0'));
    if (this.#disclosures.has(key)) {
      return;
    }
    if (this.#disclosures.size >= DISCLOSURES_MAX) {
      this.#disclosures.clear();
    }
    this.#disclosures.add(key);
    await this.recordDisclosure(caller, action);
  }

  /** Records that credentials were sent for a caller's request. */
  recordCredentialUse(caller: Caller, use: CredentialUse): Promise<void> {
    return this.record(caller, credentialEntry(use));
  }

  /** The same for automatic uses, which repeat: see {@link RepeatedUses}. Without a caller, the actor is `system`. */
  recordRepeatedCredentialUse(use: CredentialUse, caller?: Caller): Promise<void> {
    const requester = caller ?? {
      principal: { ...localPrincipal(this.config.hostname, 'system'), id: 'system' },
      requestId: this.ids.newId(),
    };
    return this.#uses.record(use, (entry) => this.record(requester, entry));
  }

  /** Writes the entry. Leader only. @throws SwarmError `not_leader`, `unavailable`. */
  async write(by: Principal | Actor, requestId: string, audit: AuditNote): Promise<void> {
    const who = 'kind' in by ? { actor: actorOf(by), principal: by } : { actor: by };
    await this.controlPlane.update({ ...who, requestId, timeoutMs: WAIT_MS, audit }, () => undefined);
  }
}

/** Returns the path that forwards an entry to the leader. */
function notePath({ detailParts, ...note }: AuditNote): string {
  const encode = (value: object): string => encodeURIComponent(JSON.stringify(value));
  return `${AUDIT_PATH}?note=${encode(note)}${detailParts === undefined ? '' : `&parts=${encode(detailParts)}`}`;
}

/** Parses the entry in the query of a forwarded request. @throws if it does not match this build's schema. */
export function parseNote({ note, parts }: Readonly<Record<string, unknown>>): AuditNote {
  const fields = JSON.parse(String(note)) as object;
  return AuditNote.parse(
    typeof parts === 'string' ? { ...fields, detailParts: JSON.parse(parts) as unknown } : fields,
  );
}
