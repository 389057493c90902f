import { Controller, Inject, Req, Res } from '@nestjs/common';
import type { Request, Response } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';

import { assertSameOrigin } from '../../auth/authenticator.ts';
import { formatSessionCookie } from '../../auth/cookies.ts';
import { SessionService } from '../../auth/session.service.ts';
import { Handles, Input } from '../../request/endpoint.decorator.ts';
import { contextOf } from '../../request/request-context.ts';
import { SsoSignIn } from './sso-sign-in.service.ts';

/**
 * The provider redirects to a page of the console, which posts the response. That request is same-site, so the session
 * cookie can stay `SameSite=Strict`.
 */
@Controller()
export class SsoSignInController {
  constructor(
    @Inject(SsoSignIn) private readonly signIn: SsoSignIn,
    @Inject(SessionService) private readonly sessions: SessionService,
  ) {}

  @Handles('startSsoSignIn')
  start(
    @Input() { body }: RequestOf<'startSsoSignIn'>,
    @Req() request: Request,
  ): Promise<ResponseOf<'startSsoSignIn'>> {
    return this.signIn.start(body.origin, contextOf(request));
  }

  @Handles('finishSsoSignIn')
  async finish(
    @Input() { body }: RequestOf<'finishSsoSignIn'>,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<ResponseOf<'finishSsoSignIn'>> {
    // Otherwise another site could sign the browser in to an attacker's account.
    assertSameOrigin(request, { isChange: true });
    const context = contextOf(request);
    const user = await this.signIn.finish(body, context);
    const { cookie: value, maxAgeSeconds } = await this.sessions.open(user, context);
    response.setHeader(
      'set-cookie',
      formatSessionCookie({ isSecure: context.isSecure, value, maxAgeSeconds }),
    );
    return { name: user.name };
  }
}
