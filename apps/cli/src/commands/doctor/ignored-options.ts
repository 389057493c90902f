import { MASKED_VALUE } from '@skep/contract';
import { ignoredOptions, type Service } from '@skep/model';

import type { Finding } from './finding.ts';

/** Returns a hint for each invalid option that a service has kept from an earlier release. Masked options cannot be checked. */
export function ignoredOptionFindings({ spec }: Pick<Service, 'spec'>): Finding[] {
  return ignoredOptions(spec)
    .filter(({ option }) => spec.task.logDriver?.options?.[option] !== MASKED_VALUE)
    .map(({ option, problem }) => ({
      isOk: true,
      isHint: true,
      text: `services: ${spec.name}: ${option} is ignored: ${problem}`,
    }));
}
