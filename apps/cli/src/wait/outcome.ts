import type { ServiceView } from '@skep/contract';
import { startAfterOf, type Task } from '@skep/model';

import type { Asked } from './judge.ts';

/** The last observed state of one service in a deploy. */
export interface Observed {
  readonly asked: Asked;
  readonly view: ServiceView;
  readonly tasks: readonly Task[];
}

/**
 * Returns the failed service that blocks this one. This covers failures that only the client sees, such as a timeout,
 * and managers that do not report dependencies.
 */
export function failedDependency(
  { asked, view, tasks }: Observed,
  failed: ReadonlySet<string>,
): string | undefined {
  const hasStarted = tasks.some(
    ({ specVersion, startedAtMs }) => specVersion === asked.specVersion && startedAtMs !== undefined,
  );
  const isHeld =
    view.updateStatus?.state === 'updating' || tasks.some(({ desiredState }) => desiredState === 'ready');
  return hasStarted || !isHeld
    ? undefined
    : startAfterOf(asked.spec.labels).find(({ service }) => failed.has(service))?.service;
}

/** Lists which version each service has after a deploy in which some, but not all, were rolled back. */
export function partialRollback(services: readonly Observed[]): string | undefined {
  const isBack = ({ asked, view }: Observed): boolean =>
    view.specVersion > asked.specVersion && view.updateStatus?.state.startsWith('rollback') === true;
  const namesOf = (some: readonly Observed[]): string =>
    some
      .map(({ asked }) => asked.spec.name)
      .sort()
      .join(', ');
  const back = services.filter(isBack);
  const others = services.filter((service) => !isBack(service));
  return back.length === 0 || others.length === 0
    ? undefined
    : `rolled back: ${namesOf(back)}; not rolled back: ${namesOf(others)} ("swarm stack rollback" reverts the whole stack)`;
}
