import { Controller, Inject, Req } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined, isSwarmError, type RandomBytes } from '@skep/kernel';
import type { User } from '@skep/model';
import type { Factor } from '@skep/model/second-factor';
import {
  isSecondFactorRequired,
  removeFactor,
  replaceRecoveryCodes,
  requireRemovableFactor,
  requireSecondFactor,
  resetSecondFactor,
} from '@skep/orchestrator/admin/access/second-factor';
import { resolveUser } from '@skep/orchestrator/core/commands/resolve';
import type { Request } from 'express';

import { userTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { CredentialChecker } from '../../auth/credential-checker.ts';
import { EnrollmentService, describeFactor } from '../../auth/second-factor/enrollment.service.ts';
import { FactorVerifier } from '../../auth/second-factor/factor-verifier.ts';
import { createRecoveryCodes } from '../../auth/second-factor/recovery-codes.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { contextOf, type Caller } from '../../request/request-context.ts';
import { UsersService } from './users.service.ts';

@Controller()
export class SecondFactorsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(CredentialChecker) private readonly credentials: CredentialChecker,
    @Inject(FactorVerifier) private readonly verifier: FactorVerifier,
    @Inject(EnrollmentService) private readonly enrollment: EnrollmentService,
    @Inject(UsersService) private readonly users: UsersService,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('createPasskeyChallenge')
  async createChallenge(
    @Input() { body }: RequestOf<'createPasskeyChallenge'>,
    @Req() request: Request,
  ): Promise<ResponseOf<'createPasskeyChallenge'>> {
    const user = await this.credentials.checkPassword(body, contextOf(request), 'session.create');
    return { options: await this.verifier.challenge(user, body.origin) };
  }

  @Handles('startEnrollment')
  startEnrollment(
    @Input() { body }: RequestOf<'startEnrollment'>,
    @Req() request: Request,
  ): Promise<ResponseOf<'startEnrollment'>> {
    return this.enrollment.start(body, contextOf(request));
  }

  @Handles('listSecondFactors')
  list(@From() caller: Caller, @Req() request: Request): ResponseOf<'listSecondFactors'> {
    const user = this.#accountOf(caller);
    return {
      factors: (user.secondFactor?.factors ?? []).map(toFactorView),
      recoveryCodesLeft: user.secondFactor?.recoveryCodeSha256s.length ?? 0,
      isRequired: this.controlPlane.view((tx) =>
        isSecondFactorRequired(tx, user, contextOf(request).isFromInternet),
      ),
    };
  }

  @Handles('createSecondFactor')
  async create(
    @Input() { body }: RequestOf<'createSecondFactor'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createSecondFactor'>> {
    const account = this.#accountOf(caller);
    const { user, change, apply, recoveryCodes } = await this.enrollment.confirm(body);
    if (user.id !== account.id) {
      throw new SwarmError('permission_denied', 'the ticket belongs to another user');
    }
    const { sessionId, tokenId } = caller.principal;
    const { rev } = await this.writer.write(caller, change, (tx) => apply(tx, sessionId ?? tokenId));
    return defined({ rev, recoveryCodes });
  }

  @Handles('removeSecondFactor')
  async remove(
    @Input() { params, body }: RequestOf<'removeSecondFactor'>,
    @From() caller: Caller,
    @Req() request: Request,
  ): Promise<ResponseOf<'removeSecondFactor'>> {
    const user = this.#accountOf(caller);
    const { isFromInternet } = contextOf(request);
    this.controlPlane.view((tx) => requireRemovableFactor(tx, user, params.factor, isFromInternet));
    await this.#reauthenticate(user, body, caller);
    const { rev } = await this.writer.write<Factor>(
      caller,
      { action: 'secondFactor.remove', target: userTarget(user), detail: describeFactor },
      (tx) => removeFactor(tx, resolveUser(tx, user.id), params.factor, isFromInternet),
    );
    return { rev };
  }

  @Handles('createRecoveryCodes')
  async createRecoveryCodes(
    @Input() { body }: RequestOf<'createRecoveryCodes'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createRecoveryCodes'>> {
    const user = this.#accountOf(caller);
    requireSecondFactor(user);
    await this.#reauthenticate(user, body, caller);
    const { codes, sha256s } = createRecoveryCodes(user.id, this.randomBytes);
    const { rev } = await this.writer.write(
      caller,
      { action: 'recoveryCodes.create', target: userTarget },
      (tx) => replaceRecoveryCodes(tx, resolveUser(tx, user.id), sha256s),
    );
    return { rev, recoveryCodes: codes };
  }

  @Handles('resetSecondFactor')
  async reset(
    @Input() { params }: RequestOf<'resetSecondFactor'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'resetSecondFactor'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'secondFactor.reset', target: userTarget },
      (tx) => {
        if (resolveUser(tx, params.user).id === caller.principal.userId) {
          throw new SwarmError(
            'permission_denied',
            'you cannot reset your own second factor; remove it in your console settings, or ask another administrator or root on a manager',
          );
        }
        return resetSecondFactor(tx, params.user);
      },
    );
    return { rev, item: this.users.get(value.id) };
  }

  #accountOf({ principal }: Caller): User {
    const user = this.controlPlane.view((tx) => tx.get('user', principal.userId ?? ''));
    if (user === undefined) {
      throw new SwarmError('failed_precondition', 'only user accounts have second factors; sign in first');
    }
    return user;
  }

  /** A failure is `permission_denied`, because `unauthenticated` means to a client that its session has ended. */
  async #reauthenticate(
    user: User,
    body: RequestOf<'createRecoveryCodes'>['body'],
    { principal: { from }, requestId }: Caller,
  ): Promise<void> {
    if (
      !(await this.credentials.verifyPassword(user, { username: user.name, password: body.password, from }))
    ) {
      throw new SwarmError('permission_denied', 'the password is wrong');
    }
    await this.verifier.verify(user, body, { from, requestId }).catch((error: unknown) => {
      if (!isSwarmError(error, 'unauthenticated')) {
        throw error;
      }
      const message =
        'rejection' in error.details ? error.message : 'this change requires a code or a passkey';
      throw new SwarmError('permission_denied', message, { details: error.details });
    });
  }
}

function toFactorView(factor: Factor): ResponseOf<'listSecondFactors'>['factors'][number] {
  const { id, type, createdAtMs, lastUsedAtMs } = factor;
  const passkey = factor.type === 'passkey' ? { name: factor.name, origin: factor.origin } : {};
  return defined({ id, type, ...passkey, createdAtMs, lastUsedAtMs });
}
