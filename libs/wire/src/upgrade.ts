import { z } from 'zod';

import { PackageDigest, UpgradeOrder, UpgradeReport } from '@skep/model';

import { ErrorRecordSchema } from './error-record.ts';

/**
 * Path of the manager port where a node takes part in an upgrade of the cluster: it tells how far it is, is told what to do,
 * and reads its package. One answer to each question, for as long as the connection stands. It is no part of the session,
 * whose frames earlier versions refuse.
 */
export const UPGRADE_PATH = '/upgrade';

/** Bytes of a package in one answer: the connection also carries what else the leader has to say. */
export const PACKAGE_PART_BYTES = 256 * 1024;

/** The forms may grow: what one side does not know it passes over. */
export const UpgradeQuestion = z.discriminatedUnion('t', [
  z.object({ t: z.literal('report'), report: UpgradeReport }),
  z.object({ t: z.literal('read'), digest: PackageDigest, offset: z.int().nonnegative() }),
]);
export type UpgradeQuestion = z.infer<typeof UpgradeQuestion>;

export const UpgradeAnswer = z.discriminatedUnion('t', [
  z.object({ t: z.literal('order'), order: UpgradeOrder }),
  /** Nothing when the offset is the end of the file. */
  z.object({ t: z.literal('part'), data: z.instanceof(Uint8Array) }),
  z.object({ t: z.literal('refused'), error: ErrorRecordSchema }),
]);
export type UpgradeAnswer = z.infer<typeof UpgradeAnswer>;
