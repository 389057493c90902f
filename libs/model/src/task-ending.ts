import { defined } from '@skep/kernel';

import type { ContainerHook } from './container-hooks.ts';
import type { ContainerSpec } from './container-spec.ts';

/**
 * The settings for stopping a task. They come from the current service spec, not the task's: a user who extends a
 * database's grace period expects it to apply to the running task.
 */
export interface TaskEnding {
  readonly stopGracePeriodNs?: number;
  readonly stopSignal?: string;
  readonly preStop?: ContainerHook[];
}

export function endingOf({ stopGracePeriodNs, stopSignal, hooks }: ContainerSpec): TaskEnding {
  return defined<TaskEnding>({ stopGracePeriodNs, stopSignal, preStop: hooks?.preStop });
}

/** Returns the container spec with its stop settings replaced. `{}` removes them. */
export function withEnding(container: ContainerSpec, ending: TaskEnding): ContainerSpec {
  const { stopGracePeriodNs: _grace, stopSignal: _signal, hooks: own, ...rest } = container;
  const { preStop, ...stop } = ending;
  const hooks = defined({ postStart: own?.postStart, preStop });
  return { ...rest, ...stop, ...(Object.keys(hooks).length === 0 ? {} : { hooks }) };
}
