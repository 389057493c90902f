import { STACK_LABEL, START_AFTER_LABEL, type ServiceSpec } from '@skep/model';

import type { ExportInput } from './export-stack.ts';

/**
 * One service as if its stack had nothing else: all that it refers to is external. What it starts after is left out, for
 * that speaks of other services.
 */
export function stackOfOne(spec: ServiceSpec): ExportInput {
  const { labels = {}, ...rest } = spec;
  const { [START_AFTER_LABEL]: _order, ...told } = labels;
  return {
    name: labels[STACK_LABEL] ?? spec.name,
    services: [{ ...rest, labels: told }],
    ...{ networks: [], secrets: [], configs: [] },
  };
}
