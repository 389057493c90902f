import type { CliLoginView } from '@skep/contract';
import { SwarmError, type RandomBytes } from '@skep/kernel';

import { newCredential, sha256Of } from '../../access/credential.ts';
import type { Caller } from '../../request/request-context.ts';

export const LOGIN_TTL_MS = 10 * 60_000;
const PENDING_MAX = 5000;
/** The alphabet of RFC 8628: without vowels, a code spells no word. */
const ALPHABET = 'BCDFGHJKLMNPQRSTVWXZ';
const CODE_LENGTH = 8;

export interface PendingLogin {
  readonly view: CliLoginView;
  readonly userCode: string;
  readonly expiresAtMs: number;
  /** The caller who approved the login. */
  decision?: Caller | 'denied';
}

/** The CLI logins that wait for an approval. They are in the leader's memory, so anonymous clients cause no writes. */
export class PendingLogins {
  /** By the digest of the device code, oldest first. */
  readonly #logins = new Map<string, PendingLogin>();
  readonly #randomBytes: RandomBytes;

  constructor(randomBytes: RandomBytes) {
    this.#randomBytes = randomBytes;
  }

  /** @throws SwarmError `resource_exhausted`. */
  add(view: CliLoginView, nowMs: number): { deviceCode: string; userCode: string } {
    this.#removeExpired(nowMs);
    if (this.#logins.size >= PENDING_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        'too many CLI logins are pending; try again in a few minutes',
      );
    }
    const { text, sha256 } = newCredential('', this.#randomBytes);
    const letters = Array.from(this.#randomBytes(CODE_LENGTH), (byte) =>
      ALPHABET.charAt(byte % ALPHABET.length),
    );
    const userCode = letters.join('');
    this.#logins.set(sha256, { view, userCode, expiresAtMs: nowMs + LOGIN_TTL_MS });
    return { deviceCode: text, userCode: `${userCode.slice(0, 4)}-${userCode.slice(4)}` };
  }

  /** Returns an undecided login. Case, spaces and hyphens do not matter. @throws SwarmError `not_found`. */
  byUserCode(text: string, nowMs: number): PendingLogin {
    this.#removeExpired(nowMs);
    const code = text.toUpperCase().replace(/[\s-]/g, '');
    const login = [...this.#logins.values()].find(
      (each) => each.userCode === code && each.decision === undefined,
    );
    if (login === undefined) {
      throw new SwarmError(
        'not_found',
        'the code is wrong, already used or expired; run "swarm login" again',
      );
    }
    return login;
  }

  /** Returns a login, and forgets it if it is decided. @throws SwarmError `unauthenticated`. */
  poll(deviceCode: string, nowMs: number): PendingLogin {
    this.#removeExpired(nowMs);
    const key = sha256Of(deviceCode);
    const login = this.#logins.get(key);
    if (login === undefined) {
      throw new SwarmError(
        'unauthenticated',
        'the login has expired, or the leader has changed; start it again',
      );
    }
    if (login.decision !== undefined) {
      this.#logins.delete(key);
    }
    return login;
  }

  #removeExpired(nowMs: number): void {
    for (const [key, { expiresAtMs }] of this.#logins) {
      if (expiresAtMs > nowMs) {
        return;
      }
      this.#logins.delete(key);
    }
  }
}
