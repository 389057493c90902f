import { z } from 'zod';

import { FindingSeverity, Silence } from '@skep/model';

import { WhyView } from './why.ts';

const SubjectView = z.strictObject({
  /** For example `service`, `stack`, `node`, `domain` or `cluster`. Later versions may add kinds. */
  kind: z.string(),
  id: z.string(),
  name: z.string(),
  stack: z.string().optional(),
});

/** Something that is wrong or could not be checked, with its message and remedy. */
export const FindingView = z.strictObject({
  /** Stays the same while the finding lasts. */
  id: z.string(),
  /** The name of the check that reports it. */
  check: z.string(),
  subject: SubjectView,
  /** Other objects that it concerns, such as the service of a domain. */
  affects: z.array(SubjectView),
  severity: FindingSeverity,
  ...WhyView.shape,
  sinceMs: z.int(),
  /** The observed values: those of the finding, followed by those of each underlying cause. */
  evidence: z.array(z.strictObject({ code: z.string(), params: z.record(z.string(), z.string()) })),
  /** The task whose status and logs show the cause. */
  taskId: z.string().optional(),
  /** The silence that suppresses its alert. */
  silence: Silence.optional(),
});
export type FindingView = z.infer<typeof FindingView>;

export const CheckView = z.strictObject({
  name: z.string(),
  /** The highest severity of its findings, ignoring `info`. */
  status: z.enum(['ok', 'unknown', 'warning', 'error']),
  /** The number of objects that were checked. It is 0 if the cluster does not use the feature. */
  checked: z.int(),
});
export type CheckView = z.infer<typeof CheckView>;
