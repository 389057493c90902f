import type { Node, Service, TaskReason, TaskSpec } from '@skep/model';
import {
  constraintSubject,
  constraintsOf,
  matchesConstraint,
  type Constraint,
  type ConstraintSubject,
} from '@skep/model/constraint';

/** Compiles a constraint for use on many nodes. Equivalent to `matchesConstraint`, with a fast path for labels. */
export function compileConstraint(constraint: Constraint): (subject: ConstraintSubject) => boolean {
  const { key, operator, value } = constraint;
  const lower = key.toLowerCase();
  const isEquality = operator === '==';
  for (const [prefix, field] of LABEL_PREFIXES) {
    if (lower.startsWith(prefix)) {
      const label = key.slice(prefix.length);
      const expected = value.toLowerCase();
      return (subject) => {
        const actual: unknown = subject[field][label];
        return ((typeof actual === 'string' ? actual.toLowerCase() : '') === expected) === isEquality;
      };
    }
  }
  return (subject) => matchesConstraint(constraint, subject);
}

/** Maps the key prefix of a constraint or placement preference to the node's label set. */
export const LABEL_PREFIXES = [
  ['node.labels.', 'labels'],
  ['engine.labels.', 'engineLabels'],
] as const;

/** Whether a node matches the placement constraints of a task spec. */
export const matchesPlacement = (node: Node, { placement }: Pick<TaskSpec, 'placement'>): boolean =>
  constraintsOf(placement).every((constraint) => matchesConstraint(constraint, constraintSubject(node)));

/** Why a node can no longer run a task that is assigned to it. */
export type UnfitCause = 'gone' | 'down' | 'drain' | 'constraint' | 'crowded';

/**
 * Returns why a task must leave its node, or undefined if it can stay. This is swarmkit's constraint enforcer plus the
 * handling of lost nodes. A node keeps its tasks while it is paused, disconnected or held.
 */
export function unfitCauseOf(
  node: Node | undefined,
  constraints: readonly Constraint[],
): UnfitCause | undefined {
  if (node === undefined) {
    return 'gone';
  }
  if (node.status.state === 'down' && node.status.isHeld !== true) {
    return 'down';
  }
  if (node.spec.availability === 'drain') {
    return 'drain';
  }
  if (constraints.length === 0) {
    return undefined;
  }
  const subject = constraintSubject(node);
  return constraints.every((constraint) => matchesConstraint(constraint, subject)) ? undefined : 'constraint';
}

/** Converts an {@link UnfitCause} to a task reason. */
export function unfitReason(unfit: UnfitCause, node: Node | undefined, service: Service): TaskReason {
  const name = node?.description?.hostname ?? node?.id ?? '';
  switch (unfit) {
    case 'crowded':
      return {
        code: 'sched.maxreplicas',
        params: { n: String(service.spec.task.placement?.maxReplicasPerNode ?? 0) },
      };
    case 'gone':
    case 'down':
      return { code: 'node.down', params: { node: name } };
    case 'drain':
      return { code: 'node.drain', params: { node: name } };
    case 'constraint':
      return {
        code: 'sched.constraint',
        params: { constraint: (service.spec.task.placement?.constraints ?? []).join(', '), node: name },
      };
  }
}
