import { z } from 'zod';

import { Uint64 } from '../base/meta.ts';

/** The smallest memory limit, as in swarmkit. Docker's engine requires 6 MiB for standalone containers. */
export const MEMORY_BYTES_MIN = 4 * 1024 * 1024;

const MemoryBytes = Uint64.refine(
  (bytes) => bytes === 0 || bytes >= MEMORY_BYTES_MIN,
  'must be 0 or at least 4MiB',
);

const NanoCpus = Uint64.refine(
  (nanos) => nanos === 0 || nanos >= 1_000_000,
  'must be 0 or at least 0.001 CPU',
);

export const GenericResource = z.strictObject({
  kind: z.string().min(1),
  /** A count (discrete resource) or an identifier (named resource). */
  value: z.union([z.int().nonnegative(), z.string().min(1)]),
});
export type GenericResource = z.infer<typeof GenericResource>;

export const ResourceLimits = z.strictObject({
  nanoCpus: NanoCpus.optional(),
  memoryBytes: MemoryBytes.optional(),
  pids: Uint64.optional(),
});

export const ResourceReservations = z.strictObject({
  nanoCpus: NanoCpus.optional(),
  memoryBytes: MemoryBytes.optional(),
  generic: z.array(GenericResource).max(256).optional(),
});

export const ResourceRequirements = z.strictObject({
  limits: ResourceLimits.optional(),
  reservations: ResourceReservations.optional(),
});
export type ResourceRequirements = z.infer<typeof ResourceRequirements>;
