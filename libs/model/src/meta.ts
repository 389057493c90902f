import { z } from 'zod';

/** What every stored object carries. Times are milliseconds since the epoch, made by the proposer of the change. */
export const objectMetaShape = {
  id: z.string(),
  /** Raft log index of the last change: the optimistic lock of updates and Docker's `Version.Index`. */
  version: z.int().nonnegative(),
  createdAtMs: z.int().nonnegative(),
  updatedAtMs: z.int().nonnegative(),
};

/**
 * For objects that the cluster writes to as well: the version that the last change by a user was made on. Whoever has seen a
 * later one has seen that change, and may go on from it.
 */
export const changedFromShape = { changedFrom: z.int().nonnegative().optional() };

export const ObjectMeta = z.strictObject(objectMetaShape);
export type ObjectMeta = z.infer<typeof ObjectMeta>;

export const Labels = z.record(z.string().min(1).max(1024), z.string().max(65_536));
export type Labels = z.infer<typeof Labels>;

/** Bound of the integers of 64 bits, signed and unsigned. */
const INTEGER_MAX = 2 ** 64;

/** A whole number up to 64 bits; beyond 2^53 it is as exact as a JavaScript number can be. */
export const Int64 = z
  .number()
  .min(-INTEGER_MAX)
  .max(INTEGER_MAX)
  .refine(Number.isInteger, 'must be an integer')
  .meta({ type: 'integer', format: 'int64' });

export const Uint64 = z
  .number()
  .min(0)
  .max(INTEGER_MAX)
  .refine(Number.isInteger, 'must be an integer')
  .meta({ type: 'integer', format: 'int64' });

/** A duration in whole nanoseconds, as Docker's API carries it: up to 292 years. */
export const DurationNs = z
  .number()
  .min(0)
  .max(2 ** 63)
  .refine(Number.isInteger, 'must be an integer')
  .meta({ type: 'integer', format: 'int64' });
