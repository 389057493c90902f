import { z } from 'zod';

/** The time limit of a build or image upload, unless the request sets another. */
export const BUILD_TIMEOUT_MS = 3_600_000;
export const BuildTimeoutMs = z
  .int()
  .min(1000)
  .max(24 * BUILD_TIMEOUT_MS);

const Name = z.string().min(1).max(1024);
const Values = z.record(Name, z.string());

/** An additional context for `COPY --from=name`. */
const BuildContext = z.union([
  /** `docker-image://IMAGE`, a Git URL, or the URL of an archive. */
  z.strictObject({ name: Name, url: z.string().min(1).max(4096) }),
  /** An uploaded tar archive. These archives precede that of the main context, in the order of the list. */
  z.strictObject({ name: Name, sizeBytes: z.int().positive() }),
]);

/** The options of a build that a manager runs on a node. No option can name a path on that node. */
export const BuildOptions = z.strictObject({
  tags: z.array(Name).max(100).optional(),
  /** A Git URL, or the URL of an archive, that the node downloads instead of receiving a context. */
  remote: z.string().min(1).max(4096).optional(),
  /** The path of the Dockerfile in the context. */
  dockerfile: z.string().min(1).max(4096).optional(),
  /** The content of a Dockerfile that is not in the context. */
  dockerfileText: z.string().optional(),
  contexts: z.array(BuildContext).max(64).optional(),
  /** Base64 values for `RUN --mount=type=secret`, by ID. */
  secrets: z.record(Name, z.base64()).optional(),
  buildArgs: Values.optional(),
  labels: Values.optional(),
  target: Name.optional(),
  platform: Name.optional(),
  network: Name.optional(),
  /** `name:address` */
  extraHosts: z.array(Name).max(1000).optional(),
  cacheFrom: z.array(Name).max(100).optional(),
  noCache: z.boolean().optional(),
  pull: z.boolean().optional(),
  shmBytes: z.int().nonnegative().optional(),
  ulimits: z
    .array(z.strictObject({ name: Name, soft: z.int(), hard: z.int() }))
    .max(100)
    .optional(),
});
export type BuildOptions = z.infer<typeof BuildOptions>;

/** An image that a build produced or an upload contained. */
export const BuiltImage = z.object({
  id: z.string(),
  /** The manifest digest, by which other nodes pull the image. */
  digest: z.string(),
  tags: z.array(z.string()),
});
export type BuiltImage = z.infer<typeof BuiltImage>;

/** A build or image upload. The node that runs it stores the record and the log. */
export const BuildRecord = z.object({
  id: z.string(),
  kind: z.enum(['build', 'upload']),
  state: z.enum(['running', 'complete', 'failed', 'cancelled']),
  /** `user:ada` or `token:ci`, as in the audit log. */
  requestedBy: z.string(),
  stack: z.string().optional(),
  /** Absent for the default project. */
  project: z.string().optional(),
  /** The project whose limit of concurrent builds this one counts toward. */
  quotaProject: z.string().optional(),
  /** The commit ID, for a build by Git sync. */
  commit: z.string().optional(),
  /** The requested tags, or those in the uploaded archive. */
  tags: z.array(z.string()),
  startedAtMs: z.number(),
  finishedAtMs: z.number().optional(),
  /** Empty unless the state is `complete`. */
  images: z.array(BuiltImage),
  error: z.object({ code: z.string(), message: z.string() }).optional(),
});
export type BuildRecord = z.infer<typeof BuildRecord>;
