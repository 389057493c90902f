import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

import { Controller, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import type { Logger } from 'pino';

import { API_PREFIX } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, type Clock } from '@skep/kernel';

import { isSameSecret } from '../../access/credential.ts';
import { networkOf } from '../../auth/sign-in-throttle.ts';
import { LeaderClient } from '../../core/leader-client.ts';
import { CLOCK, CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { RateLimiter } from '../../request/rate-limiter.ts';
import { contextOf } from '../../request/request-context.ts';
import { webhookPath } from '../../views/git-view.ts';
import { GIT_SYNC, type GitSync } from './git-sync.provider.ts';
import { proofOf } from './webhook-signature.ts';

/** GitHub sends payloads of up to 25 MB. The body is only hashed, never buffered. */
const BODY_BYTES_MAX = 25 * 1024 * 1024;
/** Maximum number of rejected requests per network and minute. */
const REJECTED_MAX = 60;

/**
 * Receives the webhooks of Git servers. It is not in the endpoint table, because a signature covers the raw body, which
 * may be JSON or a form. A request can only trigger a poll of the repository on the leader.
 */
@Controller()
export class WebhookController {
  readonly #limit = new RateLimiter(REJECTED_MAX);
  /** Used if the stack has no secret, so that the response time does not reveal this. */
  readonly #decoySecret = randomBytes(32).toString('hex');

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(GIT_SYNC) private readonly sync: GitSync,
  ) {}

  @Post(`${API_PREFIX}/stacks/:stack/git/webhook`)
  @HttpCode(202)
  async call(@Param('stack') name: string, @Req() request: IncomingMessage): Promise<void> {
    const { from, requestId, isForwarded } = contextOf(request);
    const sender = networkOf(from);
    const waitSeconds = this.#limit.waitSeconds(sender, this.clock.nowMs());
    if (waitSeconds !== undefined) {
      throw new SwarmError(
        'resource_exhausted',
        'too many requests with an invalid webhook secret; try again later',
        {
          details: { retryAfterSeconds: waitSeconds },
        },
      );
    }
    const secret = this.controlPlane.view((tx) => tx.byName('stack', name)?.git?.webhookSecret);
    const isProven = await verifySecret(request, secret ?? this.#decoySecret);
    if (!isProven || secret === undefined) {
      this.#limit.record(sender, this.clock.nowMs());
      this.logger.info({ requestId, from, stack: name.slice(0, 64) }, 'webhook request rejected');
      throw new SwarmError('permission_denied', 'missing or invalid webhook signature or token');
    }
    if (isForwarded && !this.controlPlane.status().isLeader) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
    const response = await this.leader.forward({
      method: 'POST',
      path: webhookPath(name),
      headers: { 'x-request-id': requestId, authorization: `Bearer ${secret}` },
    });
    if (response === undefined) {
      // Without a controller the poll is left to the next leader, which starts with one.
      await this.sync.current?.requestPoll(name);
    } else if (response.status > 299) {
      throw new SwarmError('unavailable', 'the managers cannot sync the stack now; try again later');
    }
  }
}

/** @throws SwarmError `too_large`. */
async function verifySecret(request: IncomingMessage, secret: string): Promise<boolean> {
  const proof = proofOf(request.headers);
  if (proof?.type !== 'signature') {
    return isSameSecret(proof?.text ?? '', secret);
  }
  return isSameSecret(proof.hex.toLowerCase(), await computeSignature(request, secret));
}

/** Computes the expected signature while streaming the body. */
function computeSignature(request: IncomingMessage, secret: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const signature = createHmac('sha256', secret);
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > BODY_BYTES_MAX) {
        request.removeAllListeners('data').resume();
        reject(new SwarmError('too_large', 'the request body is larger than 25 MiB'));
        return;
      }
      signature.update(chunk);
    });
    request.once('end', () => {
      resolve(signature.digest('hex'));
    });
    request.once('error', reject);
    request.once('close', () => {
      reject(new SwarmError('cancelled', 'the client disconnected before it sent the complete request body'));
    });
  });
}
