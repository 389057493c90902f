import { z } from 'zod';

import { SwarmError } from '@skep/kernel';
import { BuildOptions, BuildQuota, BuildRecord, BuildTimeoutMs, RegistryCredentials } from '@skep/model';

/** A node uses it as a file name. */
const BuildId = z.string().regex(/^[a-z0-9]{1,64}$/i);

/** What a node enforces for a user who is not an administrator. */
export const BuildRestrictions = z.strictObject({
  /** Builds share cached steps and cache mounts only within one scope. */
  cacheScope: z.string().optional(),
  /** The addresses of all nodes. If present, the build can reach neither those nor its own host. */
  nodeAddresses: z.array(z.string()).optional(),
  /** The full tags that services use, with a service for each. If present, the tags of others cannot be replaced. */
  usedTags: z.record(z.string(), z.string()).optional(),
  /** The project that owns the new images. The build can use the images of this project. */
  imageScope: z.strictObject({ project: z.string(), others: z.array(z.string()).optional() }).optional(),
  /** The quota of the build's project, which also binds administrators. */
  limits: z.strictObject({ project: z.string(), ...BuildQuota.omit({ timeoutMs: true }).shape }).optional(),
});
export type BuildRestrictions = z.infer<typeof BuildRestrictions>;

export const BuildJob = z.strictObject({
  ...BuildRecord.pick({ requestedBy: true, stack: true, commit: true }).shape,
  id: BuildId,
  timeoutMs: BuildTimeoutMs,
  /** `stack:<name>` or `user:<id>`. A later job of the same owner can replace the tags that this one assigns. */
  tagOwner: z.string(),
  restrictions: BuildRestrictions,
  /** The images that the stack runs under the tags of this build. */
  deployedImages: z.array(z.string()).optional(),
});
export type BuildJob = z.infer<typeof BuildJob>;

export const BUILD_STREAMS = [
  /** Takes the archives of the contexts on stdin, and sends a {@link BuildMessage} per line. Closing it cancels the build. */
  z.strictObject({ kind: z.literal('build'), job: BuildJob, options: BuildOptions }),
  /** The same for a `docker save` archive. */
  z.strictObject({ kind: z.literal('uploadImage'), job: BuildJob }),
  /** Sends the log of a build, as `started`, `output` and `finished` messages. */
  z.strictObject({ kind: z.literal('buildLog'), build: BuildId, follow: z.boolean() }),
] as const;
export type BuildStreamOpen = z.infer<(typeof BUILD_STREAMS)[number]>;

export const BuildMessage = z.discriminatedUnion('type', [
  z.object({ type: z.literal('started'), build: BuildRecord }),
  z.object({ type: z.literal('output'), text: z.string() }),
  /** The build waits for the request `buildCredentials` for this repository. */
  z.object({ type: z.literal('credentials'), repository: z.string() }),
  /** The last message, also of a failed build: a stream error could overtake the end of the log. */
  z.object({ type: z.literal('finished'), build: BuildRecord }),
]);
export type BuildMessage = z.infer<typeof BuildMessage>;

export const BUILD_REQUESTS = [
  z.strictObject({ ask: z.literal('builds') }),
  /** Responds when the build has stopped. */
  z.strictObject({ ask: z.literal('cancelBuild'), build: BuildId, cancelledBy: z.string() }),
  z.strictObject({
    ask: z.literal('buildCredentials'),
    build: BuildId,
    repository: z.string(),
    /** Absent for an anonymous pull. */
    credentials: RegistryCredentials.optional(),
  }),
] as const;
export type BuildHostRequest = z.infer<(typeof BUILD_REQUESTS)[number]>;

export const BUILD_RESPONSES = {
  builds: z.array(BuildRecord),
  cancelBuild: BuildRecord,
  buildCredentials: z.null(),
} as const;

export function isBuildRequest(request: { readonly ask: string }): request is BuildHostRequest {
  return Object.hasOwn(BUILD_RESPONSES, request.ask);
}

/** The error of a node, or of the manager that counts the builds of all nodes. */
export function tooManyBuilds(project: string, limit: number): SwarmError {
  return new SwarmError(
    'resource_exhausted',
    `project ${project} has reached its limit of concurrent builds (${String(limit)}); wait for one to finish`,
  );
}
