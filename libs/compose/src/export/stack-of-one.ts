import { STACK_LABEL, START_AFTER_LABEL, type ServiceSpec } from '@skep/model';

import type { ExportInput } from './export-stack.ts';

/**
 * Wraps one service as a stack for export. All objects that it refers to become external. Its start order is omitted,
 * because that names other services.
 */
export function stackOfOne(spec: ServiceSpec): ExportInput {
  const { labels = {}, ...rest } = spec;
  const { [START_AFTER_LABEL]: _order, ...otherLabels } = labels;
  return {
    name: labels[STACK_LABEL] ?? spec.name,
    services: [{ ...rest, labels: otherLabels }],
    networks: [],
    secrets: [],
    configs: [],
  };
}
