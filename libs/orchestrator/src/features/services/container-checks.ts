import type { TaskSpec } from '@skep/model';

import { invalidField } from '../../core/commands/env.ts';

/**
 * Rejects container settings that would fail on every node.
 * @throws SwarmError `invalid_argument` with the path of the field.
 */
export function assertContainer(task: TaskSpec): void {
  assertCpuLimits(task);
  assertSwap(task);
  const { hostname = '', domainname = '', hostAccess } = task.container;
  if (hostAccess?.utsMode === 'host' && `${hostname}${domainname}` !== '') {
    throw invalidField(
      'task.container.hostname',
      'a hostname or domain name cannot be set with the host UTS namespace; remove one of the two settings',
    );
  }
}

function assertCpuLimits({ container: { tuning }, resources }: TaskSpec): void {
  const field = (['cpuPeriodMicros', 'cpuQuotaMicros'] as const).find((name) => tuning?.[name] !== undefined);
  if (field !== undefined && (resources?.limits?.nanoCpus ?? 0) > 0) {
    throw invalidField(
      `task.container.tuning.${field}`,
      'a CPU limit cannot be combined with a CPU period or quota; set only one of them',
    );
  }
}

function assertSwap({ container: { tuning }, resources }: TaskSpec): void {
  const swapBytes = tuning?.memorySwapBytes ?? 0;
  const memoryBytes = resources?.limits?.memoryBytes ?? 0;
  if (swapBytes > 0 && (memoryBytes === 0 || swapBytes < memoryBytes)) {
    throw invalidField(
      'task.container.tuning.memorySwapBytes',
      memoryBytes === 0
        ? 'a swap limit requires a memory limit; set both'
        : 'the swap limit is the total of memory and swap, so it cannot be less than the memory limit',
    );
  }
}
