// The console imports this module, so it must not load zod.
import { settingValue } from '../settings/labels.ts';
import type { Service, ServiceSpec } from './service.ts';

export const SLEEP_LABEL = 'skep.sleep';
export const SLEEP_TIMEOUT_LABEL = 'skep.sleep.timeout';

/** Returns the time without requests after which a service sleeps, or undefined if it never does. */
export function sleepAfterMsOf({ labels }: Pick<ServiceSpec, 'labels'>): number | undefined {
  return labels?.[SLEEP_LABEL] === undefined ? undefined : settingValue(labels, SLEEP_LABEL);
}

/** Returns how long proxies hold a request that finds no task. Undefined if no request can start one. */
export function holdTimeoutMsOf({ spec, stopped }: Pick<Service, 'spec' | 'stopped'>): number | undefined {
  const hasReplicas = spec.mode.type === 'replicated' && spec.mode.replicas > 0;
  return stopped === undefined && hasReplicas && sleepAfterMsOf(spec) !== undefined
    ? settingValue(spec.labels, SLEEP_TIMEOUT_LABEL)
    : undefined;
}
