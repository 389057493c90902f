import { defined } from '@skep/kernel';

import type { ContainerHook } from './container-hooks.ts';
import type { ContainerSpec } from './container-spec.ts';

/**
 * The settings for stopping a task. They come from the current service spec, not the task's: a user who extends a
 * database's grace period expects it to apply to the running task.
 */
export interface StopSettings {
  readonly stopGracePeriodNs?: number;
  readonly stopSignal?: string;
  readonly preStop?: ContainerHook[];
}

export function stopSettingsOf({ stopGracePeriodNs, stopSignal, hooks }: ContainerSpec): StopSettings {
  return defined<StopSettings>({ stopGracePeriodNs, stopSignal, preStop: hooks?.preStop });
}

/** Returns the container spec with its stop settings replaced. `{}` removes them. */
export function withStopSettings(container: ContainerSpec, settings: StopSettings): ContainerSpec {
  const { stopGracePeriodNs: _grace, stopSignal: _signal, hooks: currentHooks, ...rest } = container;
  const { preStop, ...stop } = settings;
  const hooks = defined({ ...currentHooks, preStop });
  return { ...rest, ...stop, ...(Object.keys(hooks).length === 0 ? {} : { hooks }) };
}
