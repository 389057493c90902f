import { historyKeyOf } from '@skep/controlplane';
import { isWithinLast, tryParseJson } from '@skep/kernel';
import type { User } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';
import { z } from 'zod';

import { HistoryCipher } from '../../history/history-cipher.ts';

const TICKET_TTL_MS = 10 * 60_000;

/**
 * The state of an enrollment or a passkey challenge. The client holds it in encrypted form, so any leader can continue.
 * It is valid for one version of the user. Its use changes that version, so it works once in the entire cluster.
 */
const Ticket = z.object({
  userId: z.string(),
  version: z.int(),
  issuedAtMs: z.int(),
  totpSecret: z.string().optional(),
  origin: z.string().optional(),
});
export type Ticket = z.infer<typeof Ticket>;

type Purpose = 'enrollment' | 'passkey challenge';

/** Encrypts tickets and TOTP secrets with a key that all managers share and a CA rotation keeps. */
export class FactorCipher {
  readonly #cipher: HistoryCipher;

  constructor(tx: ReadTx) {
    this.#cipher = new HistoryCipher(historyKeyOf(requireCluster(tx)));
  }

  /** The stored user has no plaintext secret, so no view of it can reveal one. */
  encryptSecret(userId: string, secret: string): string {
    return this.#encrypt(secret, `TOTP secret of ${userId}`);
  }

  decryptSecret(userId: string, encrypted: string): string | undefined {
    return this.#decrypt(encrypted, `TOTP secret of ${userId}`);
  }

  issueTicket(purpose: Purpose, ticket: Ticket): string {
    return this.#encrypt(JSON.stringify(ticket), purpose);
  }

  /** Returns undefined for a ticket that this cluster did not issue for this purpose. */
  readTicket(purpose: Purpose, text: string): Ticket | undefined {
    return Ticket.safeParse(tryParseJson(this.#decrypt(text, purpose) ?? '')).data;
  }

  #encrypt(text: string, label: string): string {
    return this.#cipher.encryptBytes(Buffer.from(text), label).toString('base64url');
  }

  #decrypt(text: string, label: string): string | undefined {
    try {
      return this.#cipher.decryptBytes(Buffer.from(text, 'base64url'), label).toString();
    } catch {
      return undefined;
    }
  }
}

/** Returns the user of a ticket that is neither used nor expired. */
export function userOfTicket(tx: ReadTx, ticket: Ticket, nowMs: number): User | undefined {
  const user = tx.get('user', ticket.userId);
  return user?.version === ticket.version && isWithinLast(TICKET_TTL_MS, ticket.issuedAtMs, nowMs)
    ? user
    : undefined;
}
