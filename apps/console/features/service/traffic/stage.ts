import type { StagedUpdate } from '@skep/model';
import { FULL_WEIGHT, activeStageOf, taskRoleOf } from '@skep/model/staged-update';
import { isEnded, slotsOf, type Slot } from '@skep/reasons';

import type { ServiceRow, TaskRow } from '../../../live/rows.ts';

type Staged = Pick<ServiceRow, 'specVersion' | 'stagedUpdate'>;

/** Returns a staged update that is in progress, or whose old tasks are still kept. */
export function visibleStageOf(service: Staged, nowMs: number): StagedUpdate | undefined {
  const { stagedUpdate: stage, specVersion } = service;
  const isKept = stage?.specVersion === specVersion && nowMs < (stage.keepUntilMs ?? 0);
  return isKept ? stage : activeStageOf(service);
}

export interface Step {
  readonly weight: number;
  readonly state: 'done' | 'current' | 'next';
}

/** Returns the steps of an update. The current one is always among them, even if the labels have changed since. */
export function stepsOf(
  weights: readonly number[],
  { weight, target, waitsFor }: Pick<StagedUpdate, 'weight' | 'target' | 'waitsFor'>,
): Step[] {
  const current = waitsFor === 'promotion' ? FULL_WEIGHT : target;
  const stateOf = (each: number): Step['state'] => {
    if (each < current || weight === FULL_WEIGHT) {
      return 'done';
    }
    return each === current ? 'current' : 'next';
  };
  return (
    [...new Set([...weights, current, FULL_WEIGHT])]
      // A promotion skips the remaining steps.
      .filter((each) => each <= weight || each >= current)
      .filter((each) => weight < FULL_WEIGHT || each === FULL_WEIGHT)
      .toSorted((a, b) => a - b)
      .map((each) => ({ weight: each, state: stateOf(each) }))
  );
}

/** Returns the slots that a summary leaves out: those of the new revision, and those that still have a spare task. */
export function roleSlotsOf(service: Staged, tasks: readonly TaskRow[]): readonly Slot[] {
  const trial = tasks.filter((task) => taskRoleOf(service, task) === 'trial');
  const spare = tasks.filter((task) => taskRoleOf(service, task) === 'spare' && !isEnded(task));
  return [...slotsOf(trial), ...slotsOf(spare)];
}
