import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';

import { API_PREFIX } from '@skep/contract';
import { errorMessage } from '@skep/kernel';

import type { Principal } from '../access/principal.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { LOGGER } from '../core/tokens.ts';
import { FROM_HEADER, type RequestContext } from '../request/request-context.ts';
import { SessionService } from './session.service.ts';

/** Extends active sessions in the background. A failure is harmless, because the next request retries. */
@Injectable()
export class SessionExtender {
  readonly #inFlight = new Set<string>();

  constructor(
    @Inject(SessionService) private readonly sessions: SessionService,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  touch(context: RequestContext): void {
    const { principal } = context;
    const sessionId = principal?.sessionId;
    if (
      principal === undefined ||
      sessionId === undefined ||
      this.#inFlight.has(sessionId) ||
      context.isForwarded ||
      !this.leader.hasLeader() ||
      !this.sessions.needsExtension(principal)
    ) {
      return;
    }
    this.#inFlight.add(sessionId);
    this.#extend(principal, context)
      .catch((error: unknown) => {
        this.logger.debug({ reason: errorMessage(error) }, 'failed to extend the session');
      })
      .finally(() => {
        this.#inFlight.delete(sessionId);
      });
  }

  async #extend(principal: Principal, { requestId, from }: RequestContext): Promise<void> {
    const response = await this.leader.forward({
      method: 'POST',
      path: `${API_PREFIX}/session/extend`,
      headers: { [FROM_HEADER]: from, 'x-request-id': requestId },
      principal,
    });
    if (response === undefined) {
      await this.sessions.extend(principal, requestId);
    }
  }
}
