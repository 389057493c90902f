import { z } from 'zod';

import { ServiceSpec } from '@skep/model';

import { FieldProblem } from './problem.ts';
import { renamedFrom } from './renamed-fields.ts';

/** One changed field: a JSON path in the spec, with the values before and after. Secret values never appear. */
export const FieldChange = z.strictObject({
  path: z.string(),
  before: z.unknown().optional(),
  after: z.unknown().optional(),
});
export type FieldChange = z.infer<typeof FieldChange>;

export const PlanAction = z.strictObject({
  kind: z.enum(['service', 'network', 'secret', 'config']),
  /** `replace`: an object whose data cannot change is removed and made anew. */
  op: z.enum(['create', 'update', 'replace', 'remove', 'keep']),
  name: z.string(),
  id: z.string().optional(),
  changes: z.array(FieldChange),
  /**
   * Where a service is other than the file says, by a change made since the last deploy, and stays so: `before` is what
   * runs, `after` what the file says and `reset` brings back.
   */
  drift: z.array(FieldChange).optional(),
  /** Tasks that this action starts, replaces or stops. */
  tasksStarted: z.int().nonnegative(),
  tasksRestarted: z.int().nonnegative(),
  tasksStopped: z.int().nonnegative(),
  /** Tasks that would find no node now, and why. */
  waiting: z
    .strictObject({ tasks: z.int().positive(), reason: renamedFrom('because', z.string()) })
    .optional(),
});
export type PlanAction = z.infer<typeof PlanAction>;

/** What a change would do. Applying with `planId` fails with `version_conflict` when the same request would do something else by then. */
export const Plan = z.strictObject({
  planId: z.string(),
  baseRev: z.int(),
  actions: z.array(PlanAction),
  warnings: z.array(FieldProblem),
  /** While there is one, applying is refused. */
  blockers: z.array(FieldProblem),
  /**
   * Files that a stack's text speaks of and that did not come along, by the path to send them under. One that ends with `/`
   * stands for all that lies there.
   */
  missingFiles: z.array(z.string()).optional(),
  impact: z.strictObject({
    tasksStarted: z.int().nonnegative(),
    tasksRestarted: z.int().nonnegative(),
    tasksStopped: z.int().nonnegative(),
  }),
});
export type Plan = z.infer<typeof Plan>;

/** Largest compose text, in UTF-8 bytes: it travels through Raft beside its copy for the history. */
export const STACK_SOURCE_BYTES_MAX = 512 * 1024;

/** What a stack is to be: a text, or what an earlier revision of it was. */
export const stackInputShape = {
  /** Compose YAML, word for word as the person wrote it. */
  source: z.string().min(1, 'source must be provided').optional(),
  /** Values for `${NAME}` in the text. */
  variables: z.record(z.string().min(1).max(256), z.string().max(65_536)).optional(),
  /** Files the text speaks of (`env_file`, `file:` of secrets and configs, mounted ones), base64, by the path as written. */
  files: z.record(z.string().min(1).max(4096), z.base64().max(1_500_000)).optional(),
  /** In the place of `source`: goes back to this revision. */
  revision: z.int().positive().optional(),
  /** Whether services that the text no longer names are removed. Default true. */
  prune: z.boolean().optional(),
  /** Brings back services to what the text says that were changed since the last deploy. Default false: they stay. */
  reset: z.boolean().optional(),
};

/** A text alone: what the first released client names so. */
export const StackInput = z.strictObject({
  source: stackInputShape.source.unwrap(),
  variables: stackInputShape.variables,
  files: stackInputShape.files,
});
export type StackInput = z.infer<typeof StackInput>;

type StackTarget = Readonly<Partial<Record<keyof typeof stackInputShape, unknown>>>;

/** Refuses what names neither a text nor a revision, or both. */
export function isOneTarget({ value, issues }: z.core.ParsePayload<StackTarget>): void {
  const refuse = (path: keyof StackTarget, message: string): void => {
    issues.push({ code: 'custom', path: [path], message, input: value });
  };
  if (value.revision === undefined) {
    if (value.source === undefined) {
      refuse('source', 'specify either source or the revision to roll back to');
    }
    return;
  }
  for (const key of ['source', 'variables', 'files'] as const) {
    if (value[key] !== undefined) {
      refuse(key, `${key} cannot be combined with revision`);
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
  z.strictObject({ kind: z.literal('stack'), name: z.string(), ...stackInputShape }).check(isOneTarget),
]);
export type PlanRequest = z.infer<typeof PlanRequest>;
