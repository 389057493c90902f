import { blockingPreStart } from '@skep/model/service-revisions';

import type { ServiceFacts } from './facts.ts';
import { view, type ViewState } from './view-state.ts';

/** Returns the state of a service whose `pre_start` steps are running or have failed. */
export function preStartState(
  service: Pick<ServiceFacts, 'preStart' | 'lastGood'>,
  isDown = false,
): ViewState | undefined {
  const run = blockingPreStart(service);
  if (run === undefined || run.state === 'pending') {
    return undefined;
  }
  const { message, steps } = run;
  const current = steps.find(({ state }) => state !== 'succeeded');
  const step = current?.step ?? steps.length + 1;
  const isOutage = isDown && service.lastGood !== undefined;
  if (message === undefined) {
    return view(isOutage ? 'bad' : 'go', 'pending', 'service.preStart', { step });
  }
  const params = { step, why: message, ...(current?.exitCode ? { exit: current.exitCode } : {}) };
  return run.state === 'failed'
    ? view(isDown ? 'bad' : 'warn', 'paused', 'service.preStartFailed', params)
    : view(isOutage ? 'bad' : 'warn', 'pending', 'service.preStartDelayed', params);
}
