import type { ServiceView } from '@skep/contract';
import { isUpdating } from '@skep/model';

import type { Convergence, ServiceSnapshot, ServiceTarget } from './convergence.ts';

/** Adds the `pre_start` run, which has no task of the service and, in a first deploy, no update status. */
export function withPreStart(convergence: Convergence, { view }: ServiceSnapshot): Convergence {
  if (view.why?.code.startsWith('service.preStart') !== true || convergence.state !== 'waiting') {
    return convergence;
  }
  const { text } = convergence;
  const { headline } = view.why;
  // The update status reports a failed update, and the last good revision can still be scaled.
  const isFailed = view.preStart?.state === 'failed' && !isUpdating(view) && view.lastGood === undefined;
  return isFailed || view.preStart?.retryUntilMs !== undefined
    ? { state: 'failed', text, code: 'failed_precondition', reason: headline }
    : { ...convergence, text: `${text}  (${headline})` };
}

/** Returns the task of the step at which the awaited release has stopped. */
export function unfinishedStepOf(
  { specVersion }: ServiceTarget,
  { preStart }: ServiceView,
): string | undefined {
  const steps = preStart !== undefined && preStart.specVersion >= specVersion ? preStart.steps : [];
  return steps.find(({ state }) => state !== 'succeeded')?.taskId;
}
