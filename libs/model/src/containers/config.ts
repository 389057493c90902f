import { z } from 'zod';

import { Labels, objectMetaShape } from '../base/meta.ts';
import { PayloadName } from '../base/name.ts';
import { Templating } from '../base/task-template.ts';

/** The exclusive size limit of a config, as in swarmkit. */
export const CONFIG_BYTES_MAX = 1_024_000;

export const ConfigSpec = z.strictObject({
  name: PayloadName,
  labels: Labels.optional(),
  templating: Templating.optional(),
});
export type ConfigSpec = z.infer<typeof ConfigSpec>;

export const Config = z.strictObject({
  ...objectMetaShape,
  spec: ConfigSpec,
  data: z.instanceof(Uint8Array),
  /** Present after its removal, until no last good revision needs it. */
  pendingDelete: z.literal(true).optional(),
});
export type Config = z.infer<typeof Config>;
