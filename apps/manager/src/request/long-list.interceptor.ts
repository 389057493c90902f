import {
  Inject,
  Injectable,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import type { Request, Response } from 'express';
import { from, switchMap, type Observable } from 'rxjs';

import type { ControlPlane } from '@skep/controlplane';

import { CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from './endpoint.decorator.ts';
import { ListLimiter } from './list-limiter.ts';

/** From this number of tasks, a list of them needs a slot. */
const LONG_TASKS = 2000;
/** A slow client holds its slot for at most this long. */
const SLOT_MS = 5000;
/** Shorter than the 30 seconds that a follower waits for the leader's response. */
const QUEUE_TIMEOUT_MS = 20_000;

/** Limits the concurrency of large task lists, the only lists that grow with the cluster's workload. */
@Injectable()
export class LongListInterceptor implements NestInterceptor {
  readonly #limiter = new ListLimiter({ running: 2, waiting: 100, queueTimeoutMs: QUEUE_TIMEOUT_MS });

  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const isLong =
      operationOf(context) === 'listTasks' && this.controlPlane.view((tx) => tx.count('task')) >= LONG_TASKS;
    if (!isLong || isNarrow(context.switchToHttp().getRequest<Request>())) {
      return next.handle();
    }
    const response = context.switchToHttp().getResponse<Response>();
    return from(this.#acquire(response)).pipe(switchMap(() => next.handle()));
  }

  async #acquire(response: Response): Promise<void> {
    const release = await this.#limiter.acquire();
    if (response.destroyed) {
      release();
      return;
    }
    const timer = setTimeout(release, SLOT_MS);
    response.once('close', () => {
      clearTimeout(timer);
      release();
    });
  }
}

/** Reports whether the query selects few tasks by index. */
function isNarrow({ query }: Request): boolean {
  return query['slot'] !== undefined || query['node'] !== undefined || query['id'] !== undefined;
}
