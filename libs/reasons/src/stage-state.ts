import { FULL_WEIGHT, activeStageOf } from '@skep/model/staged-update';

import type { ServiceFacts } from './facts.ts';
import { view, type ViewState } from './view-state.ts';

/** Returns the state of a canary or blue-green update. It can last for hours, so a lack of tasks takes precedence. */
export function stageState(service: ServiceFacts, isServed: boolean): ViewState | undefined {
  const stage = activeStageOf(service);
  if (stage === undefined || !isServed) {
    return undefined;
  }
  const { waitsFor, weight, target } = stage;
  if (waitsFor === 'promotion') {
    return view('go', 'updating', 'service.awaitingPromotion');
  }
  return weight === 0 || target === FULL_WEIGHT
    ? view('go', 'updating', 'service.staging')
    : view('go', 'updating', 'service.canary', { weight });
}
