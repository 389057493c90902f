import { z } from 'zod';

/**
 * In ascending order. `info` is advice, or a state that an operator chose. `unknown` means that the subject could not
 * be checked, so it is neither healthy nor failed.
 */
export const FindingSeverity = z.enum(['info', 'unknown', 'warning', 'error']);
export type FindingSeverity = z.infer<typeof FindingSeverity>;

export const SubjectKind = z.enum([
  'cluster',
  'host',
  'node',
  'network',
  'volume',
  'stack',
  'service',
  'domain',
  'certificate',
  'backup',
  'channel',
]);
export type SubjectKind = z.infer<typeof SubjectKind>;

/** The object that a finding is about. */
export interface Subject {
  readonly kind: SubjectKind;
  /** The name, if the object has no ID. Stacks can exist as labels only, so they use their name too. */
  readonly id: string;
  readonly name: string;
  readonly stack?: string | undefined;
}

/** A controller whose latest passes all threw an error. */
const ControllerFailure = z.object({ name: z.string(), error: z.string(), sinceMs: z.int() });
export type ControllerFailure = z.infer<typeof ControllerFailure>;

/** What only a manager knows about itself. Followers send it to the leader, which ignores unknown fields. */
export const ManagerReport = z.object({
  nodeId: z.string(),
  /** The disk of the Raft log. */
  disk: z.enum(['ok', 'slow', 'full']),
  isLeftBehind: z.boolean(),
  database: z.object({ state: z.string(), reason: z.string().optional() }),
  controllers: z.array(ControllerFailure).max(100),
});
export type ManagerReport = z.infer<typeof ManagerReport>;
