import type { ServiceView } from '@skep/contract';
import { startAfterOf, type Task } from '@skep/model';

import type { ServiceTarget } from './convergence.ts';

/** The last observed state of one service in a deploy. */
export interface Observed {
  readonly target: ServiceTarget;
  readonly view: ServiceView;
  readonly tasks: readonly Task[];
}

/**
 * Returns the failed service that blocks this one. This covers failures that only the client sees, such as a timeout,
 * and managers that do not report dependencies.
 */
export function failedDependency(
  { target, view, tasks }: Observed,
  failed: ReadonlySet<string>,
): string | undefined {
  const hasStarted = tasks.some(
    ({ specVersion, startedAtMs }) => specVersion === target.specVersion && startedAtMs !== undefined,
  );
  const isHeld =
    view.updateStatus?.state === 'updating' || tasks.some(({ desiredState }) => desiredState === 'ready');
  return hasStarted || !isHeld
    ? undefined
    : startAfterOf(target.spec.labels).find(({ service }) => failed.has(service))?.service;
}

/** Lists which version each service has after a deploy in which some, but not all, were rolled back. */
export function partialRollback(services: readonly Observed[]): string | undefined {
  const isRolledBack = ({ target, view }: Observed): boolean =>
    view.specVersion > target.specVersion && view.updateStatus?.state.startsWith('rollback') === true;
  const namesOf = (some: readonly Observed[]): string =>
    some
      .map(({ target }) => target.spec.name)
      .sort()
      .join(', ');
  const rolledBack = services.filter(isRolledBack);
  const others = services.filter((service) => !isRolledBack(service));
  return rolledBack.length === 0 || others.length === 0
    ? undefined
    : `rolled back: ${namesOf(rolledBack)}; not rolled back: ${namesOf(others)} ("swarm stack rollback" reverts the whole stack)`;
}
