import { Controller, Inject, Req, Res } from '@nestjs/common';
import type { Request, Response } from 'express';

import type { MeView, RequestOf, ResponseOf, SetupTokenView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined, isSwarmError } from '@skep/kernel';

import type { Principal } from '../../access/principal.ts';
import { FailureAudit } from '../../audit/failure-audit.ts';
import { signInContext } from '../../audit/writer.ts';
import { formatSessionCookie } from '../../auth/cookies.ts';
import { PasswordLinks } from '../../auth/password-links.ts';
import { EnrollmentService } from '../../auth/second-factor/enrollment.service.ts';
import { SessionService, type OpenedSession } from '../../auth/session.service.ts';
import { SetupService } from '../../auth/setup.service.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { contextOf, type Caller } from '../../request/request-context.ts';
import { toMeView } from '../../views/views.ts';
import { UsersService } from './users.service.ts';

@Controller()
export class SessionController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(SessionService) private readonly sessions: SessionService,
    @Inject(EnrollmentService) private readonly enrollment: EnrollmentService,
    @Inject(SetupService) private readonly setup: SetupService,
    @Inject(PasswordLinks) private readonly links: PasswordLinks,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
    @Inject(UsersService) private readonly users: UsersService,
  ) {}

  @Handles('setUp')
  async setUp(
    @Input() { body }: RequestOf<'setUp'>,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<MeView> {
    const context = contextOf(request);
    const user = await this.setup.setUp(body, context).catch((error: unknown) => {
      if (isSwarmError(error, 'unauthenticated')) {
        this.failures.recordFailedAuthentication(context, { action: 'setup' }, 'wrong set-up link');
      }
      throw error;
    });
    return this.#signedIn(await this.sessions.open(user, context), request, response);
  }

  @Handles('createSetupToken')
  createSetupToken(@From() caller: Caller): Promise<SetupTokenView> {
    return this.setup.createToken(caller);
  }

  @Handles('signIn')
  async signIn(
    @Input() { body }: RequestOf<'signIn'>,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<MeView> {
    return this.#signedIn(await this.sessions.signIn(body, contextOf(request)), request, response);
  }

  @Handles('choosePassword')
  async choosePassword(
    @Input() { body }: RequestOf<'choosePassword'>,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<MeView> {
    const context = contextOf(request);
    const user = await this.links.redeem(body, context).catch((error: unknown) => {
      if (isSwarmError(error, 'unauthenticated')) {
        this.failures.recordFailedAuthentication(context, { action: 'user.update' }, 'wrong password link');
      }
      throw error;
    });
    return this.#signedIn(await this.sessions.open(user, context), request, response);
  }

  @Handles('completeEnrollment')
  async completeEnrollment(
    @Input() { body }: RequestOf<'completeEnrollment'>,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<ResponseOf<'completeEnrollment'>> {
    const context = contextOf(request);
    const { user, type, change, apply, recoveryCodes } = await this.enrollment.confirm(body);
    await this.controlPlane.update(signInContext(user.name, context, change), (tx) => apply(tx));
    const me = this.#signedIn(await this.sessions.open(user, context, type), request, response);
    return defined({ ...me, recoveryCodes });
  }

  @Handles('signOut')
  async signOut(
    @From() caller: Caller,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<void> {
    await this.sessions.signOut(caller.principal, caller.requestId);
    const { isSecure } = contextOf(request);
    response.setHeader('set-cookie', formatSessionCookie({ isSecure, value: '', maxAgeSeconds: 0 }));
  }

  @Handles('getMe')
  getMe(@From() caller: Caller): MeView {
    const sso = this.controlPlane.view((tx) => tx.get('user', caller.principal.userId ?? '')?.sso);
    return { ...this.#toView(caller.principal), ...(sso === undefined ? {} : { isSsoUser: true }) };
  }

  @Handles('extendSession')
  async extendSession(@From() caller: Caller): Promise<MeView> {
    const { principal } = caller;
    if (principal.sessionId === undefined || !this.sessions.needsExtension(principal)) {
      return this.#toView(principal);
    }
    const sessionExpiresAtMs = await this.sessions.extend(principal, caller.requestId);
    return this.#toView({ ...principal, sessionExpiresAtMs });
  }

  @Handles('updateMe')
  async updateMe(@Input() { body }: RequestOf<'updateMe'>, @From() caller: Caller): Promise<MeView> {
    const user = await this.users.updateSelf(caller, body);
    return this.#toView({
      ...caller.principal,
      ...(user.locale === undefined ? {} : { locale: user.locale }),
    });
  }

  #signedIn(session: OpenedSession, request: Request, response: Response): MeView {
    const { isSecure } = contextOf(request);
    const { cookie, maxAgeSeconds, principal } = session;
    response.setHeader('set-cookie', formatSessionCookie({ isSecure, value: cookie, maxAgeSeconds }));
    return this.#toView(principal);
  }

  #toView(principal: Principal): MeView {
    return this.controlPlane.view((tx) => toMeView(tx, principal));
  }
}
