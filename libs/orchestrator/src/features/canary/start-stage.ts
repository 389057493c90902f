import { SwarmError } from '@skep/kernel';
import {
  CONCURRENT_WRITES_LABEL,
  DISPOSABLE_LABEL,
  type GoodRevision,
  type Service,
  type StagedUpdate,
} from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { FULL_WEIGHT, activeStageOf, taskRoleOf } from '@skep/model/staged-update';
import { exclusiveFoundMounts } from '@skep/model/update-order';
import { STRATEGY_LABEL, updateStrategyOf } from '@skep/model/update-strategy';
import type { WriteTx } from '@skep/store';

import { afterRelease, fallbackOf } from '../../core/revisions/revisions.ts';
import { replicasIn } from '../../core/tasks/replicas.ts';
import { isActive, isAvailable, isNodeReachable } from '../../core/tasks/slot.ts';
import { isTaskCurrent } from '../../core/tasks/spec-change.ts';

/**
 * Returns a service whose rollout has just started, with the record of a staged update if its strategy asks for one. Without
 * a last good revision that gets requests, there is nothing to compare with, so the update is a rolling one.
 * @throws SwarmError `failed_precondition` if a sidecar or the data of the tasks forbids two tasks per replica.
 */
export function withStage(before: Service, after: Service, nowMs: number): Service {
  const strategy = updateStrategyOf(after.spec);
  const good = fallbackOf(after)?.spec;
  if (
    strategy === undefined ||
    good === undefined ||
    routesOf(good).length === 0 ||
    Math.min(replicasIn(good), replicasIn(after.spec)) === 0
  ) {
    return after;
  }
  if (after.hasExclusiveSidecar === true) {
    throw new SwarmError(
      'failed_precondition',
      `a sidecar of ${after.spec.name} cannot run twice, so ${strategy.type} updates are not possible; remove the label ${STRATEGY_LABEL}`,
    );
  }
  const [written] = exclusiveFoundMounts(after);
  if (written !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `the tasks of ${after.spec.name} keep data in ${written.target}, so ${strategy.type} updates are not possible; remove the label ${STRATEGY_LABEL}, or add ${DISPOSABLE_LABEL} or ${CONCURRENT_WRITES_LABEL}`,
    );
  }
  const earlier = before.stagedUpdate;
  const stagedUpdate: StagedUpdate = {
    strategy: strategy.type,
    specVersion: after.specVersion,
    firstVersion: hasOnlyAbortedAfter(earlier, after.lastGood) ? earlier.firstVersion : after.specVersion,
    liveVersion: earlier?.liveVersion ?? 0,
    weight: 0,
    target: strategy.steps[0] ?? FULL_WEIGHT,
    waitsFor: 'tasks',
    sinceMs: nowMs,
  };
  return { ...after, stagedUpdate };
}

/** Whether all revisions since an earlier record are unproven, so that one range of versions can exclude them. */
const hasOnlyAbortedAfter = (
  earlier: StagedUpdate | undefined,
  good: GoodRevision | undefined,
): earlier is StagedUpdate =>
  earlier !== undefined && earlier.weight < FULL_WEIGHT && (good?.specVersion ?? 0) < earlier.firstVersion;

/** Returns a service whose rollback has just started. If the old tasks are still complete, they take over at once. */
export function withSwitchBack(tx: WriteTx, before: Service, after: Service): Service {
  const stage = before.stagedUpdate;
  if (stage?.specVersion !== before.specVersion || activeStageOf(before) !== undefined) {
    return after;
  }
  const kept = tx
    .tasksByService(before.id)
    .filter((task) => taskRoleOf(before, task) === 'spare' && isActive(task))
    .filter((task) => isAvailable(task) && isTaskCurrent(after, task));
  if (kept.length === 0) {
    return after;
  }
  const slots = kept
    .filter(({ nodeId = '' }) => isNodeReachable(tx.get('node', nodeId)))
    .map(({ slot }) => slot);
  const { spec, specVersion } = after;
  // The old tasks are those of a revision that has served, so the rollback is no candidate.
  const returned = afterRelease(
    { ...after, lastGood: { spec, specVersion: before.priorGood?.specVersion ?? specVersion } },
    after,
  );
  const { keepUntilMs: _ended, ...rest } = stage;
  return new Set(slots).size < replicasIn(spec)
    ? { ...after, stagedUpdate: { ...rest, liveVersion: 0 } }
    : { ...after, ...returned, stagedUpdate: { ...rest, liveVersion: 0, weight: 0 } };
}
