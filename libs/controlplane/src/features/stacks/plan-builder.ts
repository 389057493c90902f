import { createHash } from 'node:crypto';

import type { FieldProblem, Plan, PlanAction } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import type { Config, Network, Secret, Service } from '@skep/model';
import { NodeSet, VolumeIndex, forecastTasks } from '@skep/orchestrator';
import type { StackChange } from '@skep/orchestrator/features/stacks/stack-service';
import type { WriteTx } from '@skep/store';

import { significantChanges } from '../../cluster/audit/diff.ts';
import { planEffects, safeDefaultEffects, trafficEffects } from './plan-effects.ts';
import { readableSpec } from './readable-spec.ts';

/** An object of a stack before or after a change. */
export type PlannedObject = Service | Network | Secret | Config;

export interface ObjectChange extends StackChange {
  readonly before: PlannedObject | undefined;
  readonly after: PlannedObject | undefined;
}

/** Returns the effect of a change on one object and, for a service, on its tasks. */
export function toPlanAction(tx: WriteTx, change: ObjectChange): PlanAction {
  const { kind, id, name, before, after } = change;
  const service = kind === 'service' && change.op !== 'remove' ? (after as Service) : undefined;
  const current = toReadable(tx, after);
  const changes = change.op === 'remove' ? [] : significantChanges(toReadable(tx, before), current, service);
  const drift =
    change.desired === undefined
      ? []
      : significantChanges(current, readableSpec(tx, change.desired), service);
  const impact = kind === 'service' ? serviceImpact(tx, before as Service | undefined, service) : NO_TASKS;
  return {
    kind,
    op: change.op === 'none' ? 'keep' : change.op,
    name,
    ...(before === undefined ? {} : { id }),
    changes: change.op === 'create' || change.op === 'replace' ? [] : changes,
    ...(drift.length === 0 ? {} : { drift }),
    ...impact,
  };
}

function toReadable(tx: WriteTx, object: PlannedObject | undefined): unknown {
  return object === undefined || !('task' in object.spec) ? object?.spec : readableSpec(tx, object.spec);
}

type Impact = Pick<PlanAction, 'tasksStarted' | 'tasksRestarted' | 'tasksStopped' | 'waiting' | 'effects'>;

const NO_TASKS: Impact = { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 };

/** Free resources and volume locations, shared by the services of one plan, so that each is placed before the next. */
const placements = new WeakMap<WriteTx, { readonly nodes: NodeSet; readonly index: VolumeIndex }>();

function placementOf(tx: WriteTx): { readonly nodes: NodeSet; readonly index: VolumeIndex } {
  const placement = placements.get(tx) ?? { nodes: NodeSet.fromTotals(tx), index: new VolumeIndex(tx) };
  placements.set(tx, placement);
  return placement;
}

/** Gives the reservations of the services that a deploy removes at once to the other services of its plan. */
export function releaseCapacity(tx: WriteTx, changes: readonly StackChange[]): void {
  changes
    .filter(({ kind, op, isDeferred }) => kind === 'service' && op === 'remove' && isDeferred !== true)
    .forEach(({ id }) => placementOf(tx).nodes.unplaceService(tx, id));
}

function serviceImpact(tx: WriteTx, before: Service | undefined, after: Service | undefined): Impact {
  const { started, restarted, stopped, waiting } = forecastTasks(tx, before, after, placementOf(tx));
  const effects =
    before === after
      ? []
      : [
          ...planEffects(before?.spec, after?.spec, tx.cluster()?.portReadiness),
          ...(after === undefined ? [] : trafficEffects(after, restarted > 0)),
          ...(before === undefined || after === undefined ? [] : safeDefaultEffects(tx, before, after)),
        ];
  return defined({
    effects: effects.length === 0 ? undefined : effects,
    tasksStarted: started,
    tasksRestarted: restarted,
    tasksStopped: stopped,
    waiting: waiting && { tasks: waiting.tasks, reason: waiting.because },
  });
}

function waitingWarnings(actions: readonly PlanAction[]): FieldProblem[] {
  return actions.flatMap(({ name, waiting }) =>
    waiting === undefined
      ? []
      : [
          {
            path: 'task.placement',
            code: 'unplaceable',
            message: `${name}: ${String(waiting.tasks)} task${waiting.tasks === 1 ? '' : 's'} would stay pending: ${waiting.reason}`,
          },
        ],
  );
}

/**
 * Returns the parts of the actions that determine the plan ID. Task counts vary over time and must not make a plan
 * stale. New secret values are excluded, because the ID would otherwise confirm a guess.
 */
function stableParts(actions: readonly PlanAction[]): unknown[] {
  const secrets = new Set(actions.flatMap(({ kind, name }) => (kind === 'secret' ? [name] : [])));
  return actions.flatMap(({ kind, op, name, id, changes }): unknown[] => {
    const isExisting = op !== 'create' && op !== 'remove';
    if (kind === 'secret') {
      const isOldVersion = secrets.has(name.replace(/\.\d+$/, '')) && /\.\d+$/.test(name);
      return isOldVersion ? [] : [{ kind, op: isExisting ? 'keep' : op, name }];
    }
    const stable = changes.filter(({ path }) => !SECRET_VERSION.test(path));
    return [{ kind, op: kind === 'service' && isExisting ? 'update' : op, name, id, changes: stable }];
  });
}

const SECRET_VERSION = /^task\.container\.secrets\[\d+\]\.version$/;

export interface PlanParts {
  readonly baseRev: number;
  readonly actions: readonly PlanAction[];
  readonly warnings?: readonly FieldProblem[];
  readonly blockers?: readonly FieldProblem[];
  readonly missingFiles?: readonly string[];
  readonly missingPayloads?: Plan['missingPayloads'];
}

/** Builds a plan. Its ID is a digest of the actions, so it needs no state and is valid on every manager. */
export function toPlan(parts: PlanParts): Plan {
  const { baseRev, actions, warnings = [], blockers = [], missingFiles = [], missingPayloads } = parts;
  const sum = (key: 'tasksStarted' | 'tasksRestarted' | 'tasksStopped'): number =>
    actions.reduce((total, action) => total + action[key], 0);
  return {
    planId: createHash('sha256')
      .update(JSON.stringify(stableParts(actions)))
      .digest('hex')
      .slice(0, 32),
    baseRev,
    actions: [...actions],
    warnings: [...warnings, ...waitingWarnings(actions)],
    blockers: [...blockers],
    ...(missingFiles.length === 0 ? {} : { missingFiles: [...missingFiles] }),
    ...(missingPayloads === undefined ? {} : { missingPayloads }),
    impact: {
      tasksStarted: sum('tasksStarted'),
      tasksRestarted: sum('tasksRestarted'),
      tasksStopped: sum('tasksStopped'),
    },
  };
}

export function assertPlan(planId: string | undefined, actions: readonly PlanAction[]): void {
  if (planId === undefined) {
    return;
  }
  const current = toPlan({ baseRev: 0, actions });
  if (current.planId !== planId) {
    throw new SwarmError(
      'version_conflict',
      'the cluster changed after the plan was created; review the new plan',
      {
        details: { reason: 'plan.stale', planId: current.planId },
      },
    );
  }
}
