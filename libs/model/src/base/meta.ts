import { z } from 'zod';

/** The metadata of every stored object. Times are milliseconds since the epoch, set by the proposer of the change. */
export const objectMetaShape = {
  id: z.string(),
  /** Raft log index of the last change: the optimistic lock of updates and Docker's `Version.Index`. */
  version: z.int().nonnegative(),
  createdAtMs: z.int().nonnegative(),
  updatedAtMs: z.int().nonnegative(),
};

/**
 * For objects that the control plane also updates: the version on which the last user change was based. A client with a
 * later version has seen that change, so its update does not conflict.
 */
export const changedFromShape = { changedFrom: z.int().nonnegative().optional() };

export const ObjectMeta = z.strictObject(objectMetaShape);
export type ObjectMeta = z.infer<typeof ObjectMeta>;

export const Labels = z.record(z.string().min(1).max(1024), z.string().max(65_536));
export type Labels = z.infer<typeof Labels>;

/** The bound for signed and unsigned 64-bit integers. */
const INTEGER_MAX = 2 ** 64;

/** A 64-bit integer. Values beyond 2^53 lose precision. */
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

/** A duration in integer nanoseconds, as in Docker's API. The maximum is 292 years. */
export const DurationNs = z
  .number()
  .min(0)
  .max(2 ** 63)
  .refine(Number.isInteger, 'must be an integer')
  .meta({ type: 'integer', format: 'int64' });
