import { Inject, Injectable } from '@nestjs/common';
import type { PasskeyAssertion } from '@skep/contract';
import type { ControlPlane, UpdateResult } from '@skep/controlplane';
import { SwarmError, type Clock } from '@skep/kernel';
import type { User } from '@skep/model';
import {
  passkeysOf,
  recordUse,
  useRecoveryCode,
  useTotpCode,
} from '@skep/orchestrator/admin/access/second-factor';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import type { WriteTx } from '@skep/store';

import { LEADER_WAIT_MS } from '../../core/leader-client.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import type { RequestContext } from '../../request/request-context.ts';
import { SignInThrottle } from '../sign-in-throttle.ts';
import { FactorCipher, userOfTicket } from './factor-cipher.ts';
import { challengeOf, requestOptions, verifyAssertion } from './passkeys.ts';
import { secondFactorNeeded } from './prompt.ts';
import { recoveryCodeSha256 } from './recovery-codes.ts';
import { loadTotpMatcher, parseTotpCode } from './totp.ts';

export interface Proof {
  readonly code?: string | undefined;
  readonly passkey?: PasskeyAssertion | undefined;
}

export type FactorMethod = 'totp' | 'passkey' | 'recoveryCode';
export type Source = Pick<RequestContext, 'from' | 'requestId'>;

/** `accepted`, or the reason for a rejection. */
type Outcome = 'accepted' | keyof typeof REJECTIONS;

const REJECTIONS = {
  wrong: 'the code is wrong; check it, and the clock of your device',
  replayed: 'the code was already used; wait for the next one',
  wrongRecoveryCode: 'the code is neither a 6-digit code nor an unused recovery code',
  wrongPasskey: 'the passkey was rejected, or its challenge has expired; try again',
  changed: 'the account changed during the request; try again',
};

/** Verifies and consumes the second factor of a user whose password is correct. */
@Injectable()
export class FactorVerifier {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(SignInThrottle) private readonly throttle: SignInThrottle,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Returns the WebAuthn options with a challenge for the user's passkeys at an origin. */
  challenge(user: User, origin: string): Promise<Record<string, unknown>> {
    const ticket = { userId: user.id, version: user.version, issuedAtMs: this.clock.nowMs() };
    const challenge = this.controlPlane.view((tx) =>
      new FactorCipher(tx).issueTicket('passkey challenge', ticket),
    );
    return requestOptions(user, { challenge, origin });
  }

  /**
   * Returns the method of a valid proof, and the version of the user after its use.
   * @throws SwarmError `unauthenticated` with `details.secondFactor` without a proof, and with `details.rejection` for
   * an invalid one; `resource_exhausted`.
   */
  async verify(
    user: User,
    proof: Proof,
    source: Source,
  ): Promise<{ readonly method: FactorMethod; readonly version: number }> {
    const [method, { value, rev }] = await this.#check(user, proof, source);
    if (value !== 'accepted') {
      throw new SwarmError('unauthenticated', REJECTIONS[value], { details: { rejection: value } });
    }
    return { method, version: rev };
  }

  async #check(
    user: User,
    { code, passkey }: Proof,
    source: Source,
  ): Promise<[FactorMethod, UpdateResult<Outcome>]> {
    if (passkey !== undefined) {
      if (code !== undefined) {
        throw invalidField('code', 'send either a code or a passkey');
      }
      return ['passkey', await this.#throttled(user, source, () => this.#usePasskey(user, passkey, source))];
    }
    if (code === undefined) {
      throw secondFactorNeeded(user);
    }
    const digits = parseTotpCode(code);
    if (digits !== undefined) {
      return ['totp', await this.#useTotp(user, digits, source)];
    }
    const sha256 = recoveryCodeSha256(user.id, code);
    const use = (tx: WriteTx, current: User): Outcome =>
      useRecoveryCode(tx, current, sha256) ? 'accepted' : 'wrongRecoveryCode';
    return ['recoveryCode', await this.#throttled(user, source, () => this.#commit(user, source, use))];
  }

  async #useTotp(user: User, code: string, source: Source): Promise<UpdateResult<Outcome>> {
    const match = await loadTotpMatcher();
    return this.#commit(user, source, (tx, current) =>
      useTotpCode(tx, current, ({ encryptedSecret }) => {
        const secret = new FactorCipher(tx).decryptSecret(user.id, encryptedSecret);
        if (secret === undefined) {
          throw new SwarmError('data_loss', 'the TOTP secret cannot be decrypted; use a recovery code');
        }
        return match(secret, code, tx.nowMs);
      }),
    );
  }

  async #usePasskey(user: User, assertion: PasskeyAssertion, source: Source): Promise<UpdateResult<Outcome>> {
    const ticket = this.controlPlane.view((tx) =>
      new FactorCipher(tx).readTicket('passkey challenge', challengeOf(assertion)),
    );
    const stored = passkeysOf(user).find(({ credentialId }) => credentialId === assertion.id);
    const used = stored === undefined ? undefined : await verifyAssertion(assertion, stored);
    return this.#commit(user, source, (tx, current) => {
      const isCurrent =
        ticket?.userId === user.id &&
        ticket.version === user.version &&
        userOfTicket(tx, ticket, tx.nowMs) !== undefined;
      if (used === undefined || !isCurrent) {
        return 'wrongPasskey';
      }
      recordUse(tx, current, used);
      return 'accepted';
    });
  }

  /** Passkeys and recovery codes cannot be guessed, so the limit is per address. An attacker cannot lock the user out. */
  #throttled(
    user: User,
    { from }: Source,
    check: () => Promise<UpdateResult<Outcome>>,
  ): Promise<UpdateResult<Outcome>> {
    const attempt = { subject: `second factor of ${user.name}`, address: from };
    return this.throttle.run(attempt, check, ({ value }) => value === 'accepted');
  }

  #commit(
    user: User,
    { from, requestId }: Source,
    use: (tx: WriteTx, current: User) => Outcome,
  ): Promise<UpdateResult<Outcome>> {
    return this.controlPlane.update<Outcome>(
      { actor: { name: `user:${user.name}`, from, via: 'console' }, requestId, timeoutMs: LEADER_WAIT_MS },
      (tx) => {
        const current = tx.get('user', user.id);
        const isSame =
          current?.secondFactor !== undefined &&
          current.passwordHash === user.passwordHash &&
          current.disabled !== true;
        return isSame ? use(tx, current) : 'changed';
      },
    );
  }
}
