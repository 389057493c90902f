import { z } from 'zod';

const SLUG = /^[a-z][a-z0-9]*(?:-[a-z0-9]+)*$/;
const SLUG_RULE =
  'must start with a lowercase letter, and contain only lowercase letters, digits and single hyphens';

/** It is part of every name in the project, which has at most 63 characters. */
export const ProjectName = z.string().max(20, 'must be 20 characters or fewer').regex(SLUG, SLUG_RULE);

/** The name of a built-in or custom role. */
export const RoleName = z.string().max(40).regex(SLUG, SLUG_RULE);
