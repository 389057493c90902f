import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';

import type { ControlPlane, ForwardedResponse } from '@skep/controlplane';
import { SwarmError, networkOf, type Clock } from '@skep/kernel';

import { isSameSecret } from '../access/credential.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { CLOCK, CONTROL_PLANE, LOGGER } from '../core/tokens.ts';
import { RateLimiter } from '../request/rate-limiter.ts';
import { FROM_HEADER, contextOf } from '../request/request-context.ts';
import { proofOf } from './webhook-signature.ts';

/** GitHub sends payloads of up to 25 MB. The body is only hashed, never buffered. */
const BODY_BYTES_MAX = 25 * 1024 * 1024;
/** Maximum number of rejected requests per network and minute. */
const REJECTED_MAX = 60;

/** Authenticates webhook requests and forwards them to the leader. */
@Injectable()
export class WebhookReceiver {
  readonly #limit = new RateLimiter(REJECTED_MAX);
  /** Used if the target has no secret, so that the response time does not reveal this. */
  readonly #decoySecret = randomBytes(32).toString('hex');

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
  ) {}

  /**
   * Returns the secret if the request proves that the sender knows it. Only a signature consumes the body.
   * @throws SwarmError `permission_denied`, also for a target without a secret; `resource_exhausted`; `too_large`.
   */
  async authenticate(
    request: IncomingMessage,
    target: { readonly kind: 'stack' | 'service'; readonly name: string },
    secret: string | undefined,
  ): Promise<string> {
    const { from, requestId } = contextOf(request);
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
    const isProven = await verifySecret(request, secret ?? this.#decoySecret);
    if (!isProven || secret === undefined) {
      this.#limit.record(sender, this.clock.nowMs());
      this.logger.info(
        { requestId, from, [target.kind]: target.name.slice(0, 64) },
        'webhook request rejected',
      );
      throw new SwarmError('permission_denied', 'missing or invalid webhook signature or token');
    }
    return secret;
  }

  /**
   * Forwards an authenticated request without its body. Returns undefined if this manager is the leader.
   * @throws SwarmError `not_leader`, `unavailable`.
   */
  async forward(
    request: IncomingMessage,
    path: string,
    secret: string,
  ): Promise<ForwardedResponse | undefined> {
    const { from, requestId, isForwarded } = contextOf(request);
    if (isForwarded && !this.controlPlane.status().isLeader) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
    const headers = {
      'x-request-id': requestId,
      'content-type': request.headers['content-type'] ?? 'application/octet-stream',
      authorization: `Bearer ${secret}`,
      [FROM_HEADER]: from,
    };
    return this.leader.forward({ method: 'POST', path, headers });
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
