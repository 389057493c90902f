// The console imports this module, so it must not load zod.
import type { ServiceSpec } from '../services/service.ts';
import { settingValue } from '../settings/labels.ts';
import { FULL_WEIGHT } from './staged-update.ts';

export const STRATEGY_LABEL = 'skep.update.strategy';
export const TEST_DOMAIN_LABEL = 'skep.update.test-domain';

/** The labels that only a canary uses. */
export const CANARY_LABELS = [
  'skep.update.steps',
  'skep.update.step-duration',
  'skep.update.min-requests',
  'skep.update.max-error-rate',
  'skep.update.max-latency',
] as const;

/** The labels that both strategies use. */
export const STAGE_LABELS = ['skep.update.promotion', TEST_DOMAIN_LABEL, 'skep.update.keep'] as const;

const BLUE_GREEN_KEEP_MS = 600_000;

/** The policy of a canary or blue-green update. */
export interface UpdateStrategy {
  readonly type: 'canary' | 'blue-green';
  /** The shares of the requests, in percent. The last one is the switch. */
  readonly steps: readonly number[];
  readonly stepDurationMs: number;
  /** Whether a user must approve the switch. */
  readonly isManual: boolean;
  readonly testDomain: string | undefined;
  /** How long the old tasks stay after the switch. */
  readonly keepMs: number;
  readonly minRequests: number;
  /** By how many percentage points the error rate may exceed that of the last good revision. */
  readonly maxErrorPoints: number;
  /** The highest ratio of the two 95th percentiles. Undefined if latency is not compared. */
  readonly maxLatencyRatio: number | undefined;
}

/** Returns undefined for a service with rolling updates. */
export function updateStrategyOf({ labels }: Pick<ServiceSpec, 'labels'>): UpdateStrategy | undefined {
  const type = labels?.[STRATEGY_LABEL];
  if (type !== 'canary' && type !== 'blue-green') {
    return undefined;
  }
  const isCanary = type === 'canary';
  const promotion = settingValue(labels, 'skep.update.promotion');
  return {
    type,
    steps: [...(isCanary ? settingValue(labels, 'skep.update.steps') : []), FULL_WEIGHT],
    stepDurationMs: settingValue(labels, 'skep.update.step-duration'),
    isManual: promotion === undefined ? !isCanary : promotion === 'manual',
    testDomain: settingValue(labels, TEST_DOMAIN_LABEL),
    keepMs: settingValue(labels, 'skep.update.keep') ?? (isCanary ? 0 : BLUE_GREEN_KEEP_MS),
    minRequests: settingValue(labels, 'skep.update.min-requests'),
    maxErrorPoints: settingValue(labels, 'skep.update.max-error-rate'),
    maxLatencyRatio: settingValue(labels, 'skep.update.max-latency'),
  };
}
