import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, type Clock, type RandomBytes } from '@skep/kernel';
import type { User } from '@skep/model';
import {
  createSession,
  extendSession,
  removeExpiredSessions,
  removeSession,
} from '@skep/orchestrator/admin/access/access';
import { mustEnroll } from '@skep/orchestrator/admin/access/second-factor';

import { newCredential } from '../access/credential.ts';
import { actorOf, sessionPrincipal, type Principal } from '../access/principal.ts';
import { userTarget } from '../audit/targets.ts';
import { signInContext } from '../audit/writer.ts';
import { Ids } from '../core/ids.ts';
import { LEADER_WAIT_MS } from '../core/leader-client.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../core/tokens.ts';
import type { RequestContext } from '../request/request-context.ts';
import { CredentialChecker } from './credential-checker.ts';
import type { FactorMethod } from './second-factor/factor-verifier.ts';
import { secondFactorNeeded } from './second-factor/prompt.ts';

/** A session expires 12 hours after its last use, and after 7 days at the latest. */
export const SESSION_SLIDING_MS = 12 * 3_600_000;
export const SESSION_ABSOLUTE_MS = 7 * 86_400_000;
/** A session is extended at most this often, so that most reads cause no write. */
const EXTEND_EVERY_MS = 60_000;

const METHOD_DETAILS = {
  totp: 'withTotp',
  passkey: 'withPasskey',
  recoveryCode: 'withRecoveryCode',
} as const;

export interface OpenedSession {
  readonly principal: Principal;
  readonly cookie: string;
  readonly maxAgeSeconds: number;
}

/** Creates, extends and removes sessions. Sessions are replicated, so they are valid on every manager. */
@Injectable()
export class SessionService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CredentialChecker) private readonly credentials: CredentialChecker,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  /** @throws SwarmError as {@link CredentialChecker} and {@link open} do. */
  async signIn(body: RequestOf<'signIn'>['body'], context: RequestContext): Promise<OpenedSession> {
    const user = await this.credentials.checkPassword(body, context, 'session.create');
    if (user.secondFactor === undefined) {
      return this.open(user, context);
    }
    const { method } = await this.credentials.checkFactor(user, body, context, 'session.create');
    return this.open(user, context, method);
  }

  /**
   * Opens a session for an authenticated user. `method` is the second factor that the caller has verified. Every sign-in
   * ends here, so no link or password can bypass a factor.
   * @throws SwarmError `unauthenticated` with `details.secondFactor` if the user needs a second factor.
   */
  async open(user: User, context: RequestContext, method?: FactorMethod): Promise<OpenedSession> {
    const credential = newCredential('', this.randomBytes);
    const { value: expiresAtMs } = await this.controlPlane.update(
      signInContext<number>(user.name, context, {
        action: 'session.create',
        target: userTarget(user),
        ...(method === undefined ? {} : { detail: coded(METHOD_DETAILS[method]) }),
      }),
      (tx) => {
        const current = tx.get('user', user.id) ?? user;
        if (
          mustEnroll(tx, current, context.isFromInternet) ||
          (current.secondFactor !== undefined && method === undefined)
        ) {
          throw secondFactorNeeded(current);
        }
        removeExpiredSessions(tx);
        return createSession(
          tx,
          {
            userId: user.id,
            cookieSha256: credential.sha256,
            expiresAtMs: tx.nowMs + SESSION_SLIDING_MS,
            endsAtMs: tx.nowMs + SESSION_ABSOLUTE_MS,
            from: context.from,
          },
          this.ids,
        ).expiresAtMs;
      },
    );
    return {
      cookie: credential.text,
      maxAgeSeconds: SESSION_ABSOLUTE_MS / 1000,
      principal: sessionPrincipal(user, { expiresAtMs }, context.from),
    };
  }

  async signOut(principal: Principal, requestId: string): Promise<void> {
    const { sessionId } = principal;
    if (sessionId === undefined) {
      return;
    }
    await this.controlPlane.update(
      {
        actor: actorOf(principal),
        principal,
        requestId,
        timeoutMs: LEADER_WAIT_MS,
        audit: { action: 'session.remove', target: { kind: 'user', name: principal.name } },
      },
      (tx) => removeSession(tx, sessionId),
    );
  }

  needsExtension(principal: Principal): boolean {
    const { sessionExpiresAtMs } = principal;
    return (
      sessionExpiresAtMs !== undefined &&
      sessionExpiresAtMs - this.clock.nowMs() < SESSION_SLIDING_MS - EXTEND_EVERY_MS
    );
  }

  /** Extends a session, up to its absolute expiry. Returns the new expiry. */
  async extend(principal: Principal, requestId: string): Promise<number> {
    const { value } = await this.controlPlane.update(
      { actor: actorOf(principal), requestId, timeoutMs: LEADER_WAIT_MS },
      (tx) => {
        const sessionId = principal.sessionId ?? '';
        extendSession(tx, sessionId, tx.nowMs + SESSION_SLIDING_MS);
        return tx.get('session', sessionId)?.expiresAtMs;
      },
    );
    if (value === undefined) {
      throw new SwarmError('unauthenticated', 'the session has expired or was revoked; sign in again');
    }
    return value;
  }
}
