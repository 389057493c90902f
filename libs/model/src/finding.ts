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
