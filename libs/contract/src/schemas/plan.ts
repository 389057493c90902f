import { z } from 'zod';

import { ServiceSpec } from '@skep/model';

import { FieldProblem } from './problem.ts';

/** One changed field: a JSON path in the spec, with the values before and after. Secret values never appear. */
export const FieldChange = z.strictObject({
  path: z.string(),
  before: z.unknown().optional(),
  after: z.unknown().optional(),
});
export type FieldChange = z.infer<typeof FieldChange>;

export const PlanAction = z.strictObject({
  kind: z.enum(['service', 'network', 'secret', 'config']),
  /** `replace` removes and recreates an object whose data is immutable. */
  op: z.enum(['create', 'update', 'replace', 'remove', 'keep']),
  name: z.string(),
  id: z.string().optional(),
  changes: z.array(FieldChange),
  /**
   * Changes since the last deploy that differ from the Compose file and are kept. `before` is the running value, and
   * `after` is the file's value, which `reset` restores.
   */
  drift: z.array(FieldChange).optional(),
  /**
   * The features that a service's labels turn on, change or turn off, such as a route or autoscaling. `code` is
   * `FEATURE.on`, `FEATURE.changed` or `FEATURE.off`, and `message` is in English.
   */
  effects: z
    .array(
      z.strictObject({ code: z.string(), params: z.record(z.string(), z.string()), message: z.string() }),
    )
    .optional(),
  /** Tasks that this action starts, replaces or stops. */
  tasksStarted: z.int().nonnegative(),
  tasksRestarted: z.int().nonnegative(),
  tasksStopped: z.int().nonnegative(),
  /** Tasks that could not be scheduled, and why. */
  waiting: z.strictObject({ tasks: z.int().positive(), reason: z.string() }).optional(),
});
export type PlanAction = z.infer<typeof PlanAction>;

/** The preview of a change. Applying it with `planId` fails with `version_conflict` if the plan has changed since. */
export const Plan = z.strictObject({
  planId: z.string(),
  baseRev: z.int(),
  actions: z.array(PlanAction),
  warnings: z.array(FieldProblem),
  /** Any blocker prevents the change. */
  blockers: z.array(FieldProblem),
  /**
   * Files that the Compose file references but the request lacks, by the path to send them under. A trailing `/` means
   * everything under that path.
   */
  missingFiles: z.array(z.string()).optional(),
  /** External secrets or configs that do not exist. A blocker reports them too. */
  missingPayloads: z
    .array(z.strictObject({ kind: z.enum(['secret', 'config']), name: z.string() }))
    .optional(),
  impact: z.strictObject({
    tasksStarted: z.int().nonnegative(),
    tasksRestarted: z.int().nonnegative(),
    tasksStopped: z.int().nonnegative(),
  }),
});
export type Plan = z.infer<typeof Plan>;

/** The maximum size of a Compose file in UTF-8. Its Raft entry also carries a copy for the history. */
export const STACK_SOURCE_BYTES_MAX = 512 * 1024;

/** The desired state of a stack: a Compose file or an earlier revision. */
export const stackInputShape = {
  /** The Compose YAML, verbatim. */
  source: z.string().min(1, 'source must be provided').optional(),
  /** Values for `${NAME}` interpolation. */
  variables: z.record(z.string().min(1).max(256), z.string().max(65_536)).optional(),
  /**
   * Referenced files (`env_file`, `file:` of secrets and configs, mounted files) in base64, by their path in the
   * source.
   */
  files: z.record(z.string().min(1).max(4096), z.base64().max(1_500_000)).optional(),
  /** Rolls back to this revision. Excludes `source`. */
  revision: z.int().positive().optional(),
  /** Rolls back to the last other revision that served, unless `revision` is set. Excludes `source`. */
  rollback: z.literal(true).optional(),
  /** Whether to remove services that are not in the source. Default true. */
  prune: z.boolean().optional(),
  /** Whether to revert drift since the last deploy. Default false. */
  reset: z.boolean().optional(),
};

type StackTarget = Readonly<Partial<Record<keyof typeof stackInputShape, unknown>>>;

/** Requires exactly one of a source and a revision. */
export function requireSourceOrRevision({ value, issues }: z.core.ParsePayload<StackTarget>): void {
  const addIssue = (path: keyof StackTarget, message: string): void => {
    issues.push({ code: 'custom', path: [path], message, input: value });
  };
  if (value.revision === undefined && value.rollback === undefined) {
    if (value.source === undefined) {
      addIssue('source', 'specify either source or the revision to roll back to');
    }
    return;
  }
  for (const key of ['source', 'variables', 'files'] as const) {
    if (value[key] !== undefined) {
      addIssue(
        key,
        `${key} cannot be combined with ${value.revision === undefined ? 'rollback' : 'revision'}`,
      );
    }
  }
}

export const PlanRequest = z.discriminatedUnion('kind', [
  /** Creates the service, or updates the one that `service` names. */
  z.strictObject({ kind: z.literal('service'), service: z.string().optional(), spec: ServiceSpec }),
  z.strictObject({
    kind: z.literal('scale'),
    service: z.string(),
    replicas: z.int().min(0).max(100_000),
  }),
  z
    .strictObject({ kind: z.literal('stack'), name: z.string(), ...stackInputShape })
    .check(requireSourceOrRevision),
]);
export type PlanRequest = z.infer<typeof PlanRequest>;
