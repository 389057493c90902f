import { z } from 'zod';

import { ObjectName } from '../base/name.ts';
import { StackGit } from './stack-git.ts';
import { TEMPLATE_CATEGORIES } from './template-categories.ts';

export const TEMPLATE_REPOSITORIES_MAX = 8;

/** A Git repository with Compose files that users can deploy as templates. The templates themselves are not stored. */
export const TemplateRepository = z.strictObject({
  name: ObjectName,
  ...StackGit.pick({ address: true, ref: true, secret: true, hostKeys: true, owner: true }).shape,
  /** The directory of the templates. If absent, the root of the repository. */
  path: z.string().optional(),
});
export type TemplateRepository = z.infer<typeof TemplateRepository>;

const LocalizedText = z.strictObject({ en: z.string(), fr: z.string() });

export const StackTemplateParameter = z.strictObject({
  /** The variable name in the Compose file. */
  name: z.string(),
  /** Clients generate the values of `secret` and `password`, and show only passwords. */
  kind: z.enum(['text', 'port', 'node', 'secret', 'password']),
  /** The label of the form field. */
  ask: LocalizedText,
  /** The default value. */
  fallback: z.string().optional(),
  example: z.string().optional(),
  isOptional: z.boolean().optional(),
  /** The user enters the value, and it becomes part of a secret. */
  isSensitive: z.boolean().optional(),
});
export type StackTemplateParameter = z.infer<typeof StackTemplateParameter>;

/** A template from a repository. It has the fields of a built-in one, as `swarm template ls` prints them in JSON. */
export const StackTemplate = z.strictObject({
  /** `REPOSITORY/NAME`. */
  name: z.string(),
  title: z.string(),
  /** The description. Its texts are empty if the file has none. */
  about: LocalizedText,
  category: z.enum(TEMPLATE_CATEGORIES),
  keywords: z.array(z.string()).optional(),
  homepage: z.string().optional(),
  version: z.string().optional(),
  questions: z.array(StackTemplateParameter),
  source: z.string(),
});
export type StackTemplate = z.infer<typeof StackTemplate>;
