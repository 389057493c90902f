import { SwarmError, backoffMs, isWithinLast } from '@skep/kernel';
import { isLoginToken, type ApiToken, type User } from '@skep/model';
import { isPublicAddress } from '@skep/model/node-addresses';
import type { Factor, PasskeyFactor, SecondFactorState, TotpFactor } from '@skep/model/second-factor';
import type { ReadTx, WriteTx } from '@skep/store';

import { resolveUser } from '../../core/commands/resolve.ts';
import { enrollmentPeriodOf, revokeSessions } from './access.ts';

const PASSKEYS_MAX = 10;

/** After five wrong TOTP codes, the delay doubles from 30 seconds to an hour: about 24 guesses a day. */
const FREE_FAILURES = 5;
const BACKOFF = { baseMs: 30_000, maxMs: 3_600_000 };

/**
 * Reports whether a user needs a second factor. With single sign-on, the provider checks the factors. Regardless of the
 * cluster setting, an administrator needs one if the API is on the internet. Behind NAT, only the request shows that.
 */
export function isSecondFactorRequired(tx: ReadTx, user: User, isFromInternet = false): boolean {
  const policy = tx.cluster()?.requireSecondFactor;
  if (user.sso !== undefined) {
    return false;
  }
  return user.role === 'admin'
    ? (policy ?? 'off') !== 'off' || isFromInternet || hasPublicApi(tx)
    : policy === 'all';
}

function hasPublicApi(tx: ReadTx): boolean {
  return tx.find('node', 'manager').some(({ manager }) => {
    const host = URL.parse(manager?.apiUrl ?? '')?.hostname ?? '';
    return isPublicAddress(host.replace(/^\[(.*)\]$/, '$1'));
  });
}

/** Reports whether a user lacks a required second factor. The sessions and CLI logins of such a user are invalid. */
export function mustEnroll(tx: ReadTx, user: User, isFromInternet = false): boolean {
  return user.secondFactor === undefined && isSecondFactorRequired(tx, user, isFromInternet);
}

/** Reports whether a password is useless for a request. Otherwise its thief could set up the first factor. */
export function isEnrollmentClosed(user: User, isFromInternet: boolean, nowMs: number): boolean {
  return (
    user.role === 'admin' &&
    user.secondFactor === undefined &&
    isFromInternet &&
    nowMs >= (user.mayEnrollUntilMs ?? 0)
  );
}

/** Reports whether a token is a CLI login, or a certificate requested with one, whose owner {@link mustEnroll}. */
export function isLoginAwaitingEnrollment(tx: ReadTx, token: ApiToken, isFromInternet: boolean): boolean {
  const owner = tx.get('user', token.ownerId);
  if (owner === undefined || !mustEnroll(tx, owner, isFromInternet)) {
    return false;
  }
  const { certificate } = token;
  const source = certificate === undefined ? token : tx.get('apiToken', certificate.parentTokenId ?? '');
  return source !== undefined && isLoginToken(source);
}

export function totpOf(user: User): TotpFactor | undefined {
  return user.secondFactor?.factors.find((factor) => factor.type === 'totp');
}

export function passkeysOf(user: User): PasskeyFactor[] {
  return user.secondFactor?.factors.filter((factor) => factor.type === 'passkey') ?? [];
}

/** @throws SwarmError `resource_exhausted`. */
export function assertCanAddFactor(tx: ReadTx, user: User, type: Factor['type']): void {
  if (type === 'passkey' && passkeysOf(user).length >= PASSKEYS_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(PASSKEYS_MAX)} passkeys per user is reached; remove one first`,
    );
  }
}

export interface AddFactorInput {
  readonly factor: Factor;
  /** They are stored only with the first factor. */
  readonly recoveryCodeSha256s: string[];
  /** The caller's session or token, which stays valid. */
  readonly keptId?: string | undefined;
}

/**
 * Adds a factor. An authenticator app replaces the previous one. The first factor revokes the sessions and CLI logins
 * that only a password has opened.
 * @throws SwarmError `already_exists` for a passkey that the user has, and the errors of {@link assertCanAddFactor}.
 */
export function addFactor(tx: WriteTx, user: User, input: AddFactorInput): User {
  const { factor, recoveryCodeSha256s, keptId } = input;
  assertCanAddFactor(tx, user, factor.type);
  const state = user.secondFactor;
  if (state === undefined) {
    revokeSessions(tx, user.id, keptId);
    return store(tx, user, { factors: [factor], recoveryCodeSha256s });
  }
  if (
    factor.type === 'passkey' &&
    passkeysOf(user).some((each) => each.credentialId === factor.credentialId)
  ) {
    throw new SwarmError('already_exists', 'this passkey is already registered');
  }
  const others = factor.type === 'totp' ? passkeysOf(user) : state.factors;
  return store(tx, user, { ...state, factors: [...others, factor] });
}

/** @throws SwarmError `not_found`, or `failed_precondition` for the last factor of a user who must have one. */
export function requireRemovableFactor(tx: ReadTx, user: User, id: string, isFromInternet: boolean): Factor {
  const factors = user.secondFactor?.factors ?? [];
  const factor = factors.find((each) => each.id === id);
  if (factor === undefined) {
    throw new SwarmError('not_found', `second factor ${id} not found`);
  }
  if (factors.length === 1 && isSecondFactorRequired(tx, user, isFromInternet)) {
    throw new SwarmError(
      'failed_precondition',
      'the cluster requires a second factor; add another one before you remove the last',
    );
  }
  return factor;
}

/** Removes a factor and returns it. The recovery codes are removed with the last one. */
export function removeFactor(tx: WriteTx, user: User, id: string, isFromInternet: boolean): Factor {
  const removed = requireRemovableFactor(tx, user, id, isFromInternet);
  const state = requireSecondFactor(user);
  const factors = state.factors.filter((factor) => factor !== removed);
  store(tx, user, factors.length === 0 ? undefined : { ...state, factors });
  return removed;
}

export function replaceRecoveryCodes(tx: WriteTx, user: User, recoveryCodeSha256s: string[]): User {
  return store(tx, user, { ...requireSecondFactor(user), recoveryCodeSha256s });
}

/** Removes all factors and recovery codes of a user, and revokes the sessions and CLI logins: a lost device may have one. */
export function resetSecondFactor(tx: WriteTx, ref: string): User {
  const user = resolveUser(tx, ref);
  requireSecondFactor(user);
  revokeSessions(tx, user.id);
  return tx.patch('user', user.id, { secondFactor: undefined, ...enrollmentPeriodOf(tx, user) });
}

/** @throws SwarmError `failed_precondition`. */
export function requireSecondFactor(user: User): SecondFactorState {
  if (user.secondFactor === undefined) {
    throw new SwarmError('failed_precondition', `user ${user.name} has no second factor`);
  }
  return user.secondFactor;
}

/**
 * Checks a TOTP code and records the result. `stepOf` returns the time step in which the code is valid. A wrong code
 * does not throw, so that the transaction stores the failure.
 * @throws SwarmError `resource_exhausted` with `details.retryAfterSeconds` during the backoff.
 */
export function useTotpCode(
  tx: WriteTx,
  user: User,
  stepOf: (totp: TotpFactor) => number | undefined,
): 'accepted' | 'wrong' | 'replayed' {
  const [state, totp] = [requireSecondFactor(user), totpOf(user)];
  if (totp === undefined) {
    return 'wrong';
  }
  assertNoBackoff(state, tx.nowMs);
  const step = stepOf(totp);
  if (step === undefined) {
    store(tx, user, { ...state, failures: { count: (state.failures?.count ?? 0) + 1, lastAtMs: tx.nowMs } });
    return 'wrong';
  }
  if (step <= totp.lastStep) {
    return 'replayed';
  }
  recordUse(tx, user, { ...totp, lastStep: step });
  return 'accepted';
}

function assertNoBackoff({ failures }: SecondFactorState, nowMs: number): void {
  if (failures === undefined || failures.count < FREE_FAILURES) {
    return;
  }
  const delayMs = backoffMs(failures.count - FREE_FAILURES, BACKOFF);
  if (isWithinLast(delayMs, failures.lastAtMs, nowMs)) {
    const retryAfterSeconds = Math.ceil((failures.lastAtMs + delayMs - nowMs) / 1000);
    throw new SwarmError(
      'resource_exhausted',
      `too many wrong codes; try again in ${String(retryAfterSeconds)} s, or use a passkey or a recovery code`,
      { details: { retryAfterSeconds } },
    );
  }
}

/** Consumes a recovery code. Returns false if it is unknown or used. */
export function useRecoveryCode(tx: WriteTx, user: User, sha256: string): boolean {
  const { factors, recoveryCodeSha256s } = requireSecondFactor(user);
  if (!recoveryCodeSha256s.includes(sha256)) {
    return false;
  }
  store(tx, user, { factors, recoveryCodeSha256s: recoveryCodeSha256s.filter((each) => each !== sha256) });
  return true;
}

/** Stores the new state of a factor that was accepted, and ends the backoff. */
export function recordUse(tx: WriteTx, user: User, used: Factor): void {
  const { factors, recoveryCodeSha256s } = requireSecondFactor(user);
  store(tx, user, {
    factors: factors.map((factor) => (factor.id === used.id ? { ...used, lastUsedAtMs: tx.nowMs } : factor)),
    recoveryCodeSha256s,
  });
}

/** An update requires the user's version, so only one of two concurrent uses of a code is committed. */
function store(tx: WriteTx, user: User, secondFactor: SecondFactorState | undefined): User {
  const { secondFactor: _previous, mayEnrollUntilMs: _untilMs, ...rest } = user;
  return tx.update('user', secondFactor === undefined ? rest : { ...rest, secondFactor });
}
