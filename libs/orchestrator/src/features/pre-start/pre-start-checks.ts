import type { ContainerSpec } from '@skep/model';

import { invalidField } from '../../core/commands/env.ts';

/** @throws SwarmError `invalid_argument` for steps that cannot run. */
export function assertPreStart({ hooks }: ContainerSpec): void {
  if (hooks?.preStart === undefined) {
    return;
  }
  hooks.preStart.forEach(({ perReplica, workingDir }, index, steps) => {
    const path = `task.container.hooks.preStart[${String(index)}]`;
    const name = `pre_start step ${String(index + 1)}`;
    if (perReplica !== true && steps[index - 1]?.perReplica === true) {
      throw invalidField(
        path,
        `${name} runs once, before any replica, so it cannot follow a step with per_replica; move it up`,
      );
    }
    if (workingDir?.startsWith('/') === false) {
      throw invalidField(
        `${path}.workingDir`,
        `${name} has the relative working directory "${workingDir}"; use an absolute path`,
      );
    }
  });
}
