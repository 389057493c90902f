import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded, detailFields } from '@skep/controlplane/audit';
import { SwarmError, type Clock } from '@skep/kernel';
import { resolvePayload } from '@skep/orchestrator/core/commands/resolve';

import { isSameSecret } from '../../access/credential.ts';
import { AuditLog } from '../../audit/audit-log.ts';
import { specTarget } from '../../audit/targets.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { RateLimiter } from '../../request/rate-limiter.ts';
import type { Caller } from '../../request/request-context.ts';
import { userKeyOf } from '../../ws/open-sockets.ts';

/** Enough to check a list of old passwords by hand, too few for a dictionary attack. */
const PER_MINUTE = 20;

/**
 * Compares a secret with a value without disclosing it. The leader handles all comparisons and holds the rate limit.
 */
@Injectable()
export class ComparisonsService {
  readonly #limit = new RateLimiter(PER_MINUTE);

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** @throws SwarmError `resource_exhausted` with `details.retryAfterSeconds` above the rate limit; `not_found`. */
  async compare(
    ref: string,
    { data, secret: otherRef }: RequestOf<'compareSecret'>['body'],
    caller: Caller,
  ): Promise<ResponseOf<'compareSecret'>> {
    const nowMs = this.clock.nowMs();
    // The limit is per user, so more tokens do not allow more guesses.
    const user = userKeyOf(caller.principal);
    const retryAfterSeconds = this.#limit.waitSeconds(user, nowMs);
    if (retryAfterSeconds !== undefined) {
      throw new SwarmError(
        'resource_exhausted',
        `the limit is ${String(PER_MINUTE)} comparisons per minute; try again in ${String(retryAfterSeconds)} s`,
        { details: { retryAfterSeconds } },
      );
    }
    this.#limit.record(user, nowMs);
    const { secret, isEqual } = this.controlPlane.view((tx) => {
      const found = resolvePayload(tx, 'secret', ref);
      const other =
        otherRef === undefined
          ? Buffer.from(data ?? '', 'base64')
          : resolvePayload(tx, 'secret', otherRef).data;
      return { secret: found, isEqual: isSameSecret(found.data, other) };
    });
    await this.auditLog.record(caller, {
      action: 'secret.compare',
      target: specTarget('secret')(secret),
      outcome: 'ok',
      ...detailFields(coded(isEqual ? 'same' : 'other')),
    });
    return { isEqual };
  }
}
