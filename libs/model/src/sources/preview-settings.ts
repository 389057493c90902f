import { z } from 'zod';

import { isWildcardHost, parseHostName } from '../base/domain-name.ts';
import { ObjectName } from '../base/name.ts';
import { ProjectName } from '../base/slug-names.ts';

const DAY_MS = 86_400_000;

export const PREVIEW_DEFAULTS = {
  project: 'previews',
  maxCount: 10,
  expireAfterMs: 7 * DAY_MS,
  sleepAfterMs: 900_000,
} as const;

export const ForgeKind = z.enum(['github', 'gitlab', 'gitea']);

const Domain = z.string().refine((text) => {
  const host = parseHostName(text);
  return host.ok && host.value === text && !isWildcardHost(text) && text.length <= 180;
}, 'must be a lowercase domain without a wildcard, such as preview.example.com');

const ShellCommand = z.string().min(1).max(16_384);

/** What users set for the previews of a stack. */
export const PreviewOptions = z.strictObject({
  /** Each preview gets a host name directly below it. */
  domain: Domain,
  /** The project of the preview stacks. It has their quota and their secrets. */
  project: ProjectName,
  pullRequests: z.boolean(),
  /** Only pull requests into this branch get a preview. */
  baseBranch: z.string().min(1).max(255).optional(),
  /** Branches that get a preview without a pull request. `*` matches any text. */
  branches: z
    .array(z.string().regex(/^\S{1,255}$/, 'must be a branch name or a pattern such as feature/*'))
    .max(20),
  /** The Compose files. If absent, those of the stack. */
  paths: z.array(z.string().min(1).max(1024)).min(1).max(20).optional(),
  /** Previews get none of the stack's variables. */
  variables: z.record(z.string().regex(/^\w{1,256}$/, 'must be a variable name'), z.string().max(32_768)),
  maxCount: z.int().min(1).max(100),
  /** Counts from the last push. */
  expireAfterMs: z
    .int()
    .min(60_000, 'must be at least 1m')
    .max(365 * DAY_MS, 'must be at most 365d'),
  /** 0 turns sleep off. */
  sleepAfterMs: z
    .int()
    .refine(
      (ms) => ms === 0 || (ms >= 10_000 && ms <= 7 * DAY_MS),
      'must be from 10s to 7d, or 0 for no sleep',
    ),
  /** Serves the previews without a password. */
  isPublic: z.boolean().optional(),
  /** A secret of the previews' project, with `user:password` lines. It replaces the generated password. */
  basicAuth: ObjectName.optional(),
  /** Starts volumes of each preview from the latest backup of a stack. */
  seed: z
    .strictObject({
      /** A stack in the project of the stack that has these settings. */
      stack: ObjectName,
      /** The volumes whose files a preview gets. The databases of a scrub need no entry. */
      volumes: z
        .array(z.string().regex(/^\w[\w.-]{0,199}$/, 'must be a volume name'))
        .max(50)
        .optional(),
      scrub: z
        .strictObject({
          /** The service of the Compose file in which the commands run. */
          service: z.string().min(1).max(63),
          /** Removes personal data. */
          command: ShellCommand,
          /** Writes the scrubbed data to its standard output. It replaces the built-in dump of PostgreSQL and MySQL. */
          dump: ShellCommand.optional(),
          /** Reads that output, and writes it to the new volumes. */
          load: ShellCommand.optional(),
        })
        .optional(),
      /** Required without `scrub`: previews get the original data. */
      isUnscrubbed: z.literal(true).optional(),
    })
    .optional(),
});
export type PreviewOptions = z.infer<typeof PreviewOptions>;

/** A repository in the API of a Git server. */
export const ForgeRepository = z.strictObject({ kind: ForgeKind, apiUrl: z.string(), path: z.string() });
