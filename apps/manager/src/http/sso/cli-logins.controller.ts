import { Controller, Inject, Req } from '@nestjs/common';
import type { CliLoginView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, type Clock, type RandomBytes } from '@skep/kernel';
import { LOGIN_TOKEN_PREFIX, type ApiToken } from '@skep/model';
import {
  assertTokenCapacity,
  createApiToken,
  removeExpiredTokens,
  tokensOwnedBy,
} from '@skep/orchestrator/admin/access/access';
import type { Request } from 'express';

import { newCredential } from '../../access/credential.ts';
import { AuditLog } from '../../audit/audit-log.ts';
import { Writer } from '../../audit/writer.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { contextOf, type Caller } from '../../request/request-context.ts';
import { DAY_MS, TOKEN_PREFIX } from '../accounts/tokens.controller.ts';
import { AddressLimit } from './address-limit.ts';
import { consoleOriginsOf } from './console-origins.ts';
import { LOGIN_TTL_MS, PendingLogins, type PendingLogin } from './pending-logins.ts';

/** The console page at which a user enters the code. */
const APPROVAL_PATH = '/login/cli';

/** `swarm login` through a browser, in the manner of the device authorization grant (RFC 8628). */
@Controller()
export class CliLoginsController {
  readonly #logins: PendingLogins;
  readonly #starts = new AddressLimit(30, 'CLI logins');
  readonly #lookups = new AddressLimit(20, 'attempts');

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {
    this.#logins = new PendingLogins(randomBytes);
  }

  @Handles('startCliLogin')
  start(@Input() { body }: RequestOf<'startCliLogin'>, @Req() request: Request): ResponseOf<'startCliLogin'> {
    const { hostname, days, origin } = body;
    const { from } = contextOf(request);
    this.#starts.count(from, this.clock.nowMs());
    const origins = this.controlPlane.view((tx) => {
      const sso = tx.cluster()?.sso;
      return sso === undefined ? [] : consoleOriginsOf(tx, sso, this.config);
    });
    return {
      ...this.#logins.add({ hostname, days, from }, this.clock.monotonicMs()),
      url: (origins.includes(origin) ? origin : (origins[0] ?? origin)) + APPROVAL_PATH,
      expiresInMs: LOGIN_TTL_MS,
    };
  }

  @Handles('findCliLogin')
  find(@Input() { body }: RequestOf<'findCliLogin'>, @From() caller: Caller): CliLoginView {
    return this.#find(body.userCode, caller).view;
  }

  @Handles('decideCliLogin')
  async decide(@Input() { body }: RequestOf<'decideCliLogin'>, @From() caller: Caller): Promise<void> {
    const login = this.#find(body.userCode, caller);
    login.decision = body.isApproved ? caller : 'denied';
    await this.auditLog.record(caller, {
      action: body.isApproved ? 'cliLogin.approve' : 'cliLogin.deny',
      target: { kind: 'cliLogin', name: `${login.view.hostname} (${login.view.from})` },
      outcome: 'ok',
    });
  }

  @Handles('pollCliLogin')
  async poll(@Input() { body }: RequestOf<'pollCliLogin'>): Promise<ResponseOf<'pollCliLogin'>> {
    const { view, decision } = this.#logins.poll(body.deviceCode, this.clock.monotonicMs());
    if (decision === 'denied') {
      throw new SwarmError('permission_denied', 'the login was denied in the console');
    }
    if (decision === undefined) {
      return { login: null };
    }
    const { name: user, role } = decision.principal;
    return { login: { token: await this.#createToken(decision, view), user, role } };
  }

  #find(userCode: string, { principal }: Caller): PendingLogin {
    // A token that could approve logins would never expire.
    if (principal.kind !== 'user') {
      throw new SwarmError(
        'permission_denied',
        'only a user who is signed in to the console can approve a CLI login',
      );
    }
    this.#lookups.count(principal.id, this.clock.nowMs());
    return this.#logins.byUserCode(userCode, this.clock.monotonicMs());
  }

  /** The write fails if the approving session has ended in the meantime. */
  async #createToken(approver: Caller, { hostname, days }: CliLoginView): Promise<string> {
    const { role, userId: ownerId = '' } = approver.principal;
    const { text, sha256: tokenSha256 } = newCredential(TOKEN_PREFIX, this.randomBytes);
    await this.writer.write(
      approver,
      {
        action: 'token.create',
        target: ({ id, name }: ApiToken) => ({ kind: 'token', id, name }),
        detail: coded(days === 1 ? 'day' : 'days', role, String(days)),
      },
      (tx) => {
        const base = LOGIN_TOKEN_PREFIX + hostname;
        removeExpiredTokens(tx, ownerId, base);
        assertTokenCapacity(tx, ownerId);
        // Another context on that host may still use an earlier login.
        const isTaken = tokensOwnedBy(tx, ownerId).some(
          ({ name }) => name.toLowerCase() === base.toLowerCase(),
        );
        const name = isTaken ? `${base} ${new Date(tx.nowMs).toISOString().replace(/\D/g, '')}` : base;
        const expiresAtMs = tx.nowMs + days * DAY_MS;
        return createApiToken(tx, { name, role, ownerId, tokenSha256, expiresAtMs }, this.ids);
      },
    );
    return text;
  }
}
