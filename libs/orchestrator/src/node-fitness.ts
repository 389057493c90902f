import {
  constraintSubject,
  matchesConstraint,
  type Constraint,
  type ConstraintSubject,
  type Node,
  type Service,
  type TaskReason,
} from '@skep/model';

/**
 * A test of one constraint, made once and asked of many nodes. Label constraints, which are nearly all, are looked up
 * directly; the answer is always that of `matchesConstraint`.
 */
export function compileConstraint(constraint: Constraint): (subject: ConstraintSubject) => boolean {
  const { key, operator, value } = constraint;
  const lower = key.toLowerCase();
  const isEqualWanted = operator === '==';
  for (const [prefix, field] of LABEL_PREFIXES) {
    if (lower.startsWith(prefix)) {
      const label = key.slice(prefix.length);
      const wanted = value.toLowerCase();
      return (subject) => {
        const actual: unknown = subject[field][label];
        return ((typeof actual === 'string' ? actual.toLowerCase() : '') === wanted) === isEqualWanted;
      };
    }
  }
  return (subject) => matchesConstraint(constraint, subject);
}

/** Where the labels of a constraint or a placement preference are found. */
export const LABEL_PREFIXES = [
  ['node.labels.', 'labels'],
  ['engine.labels.', 'engineLabels'],
] as const;

/** Why a node can no longer run a task that it was given; undefined when it can. */
export type Unfit = 'gone' | 'down' | 'drain' | 'constraint' | 'crowded';

/**
 * The constraint enforcer and the reaction to lost nodes: whether a node may keep a task of a service. A node that is
 * paused or has not been heard of since a new leader came keeps what it has.
 */
export function unfitFor(node: Node | undefined, constraints: readonly Constraint[]): Unfit | undefined {
  if (node === undefined) {
    return 'gone';
  }
  if (node.status.state === 'down') {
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

/** The reason code that goes with {@link Unfit}. */
export function unfitReason(unfit: Unfit, node: Node | undefined, service: Service): TaskReason {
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
