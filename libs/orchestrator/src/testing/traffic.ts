import type { RevisionTraffic } from '../features/canary/canary-analysis.ts';

export interface TrafficSample {
  readonly requests: number;
  readonly errors?: number;
  readonly unanswered?: number;
  /** The latency of all responses. */
  readonly latencyMs?: number;
}

export function aTraffic({
  requests,
  errors = 0,
  unanswered = 0,
  latencyMs = 10,
}: TrafficSample): RevisionTraffic {
  const responses = requests - unanswered;
  return {
    requests,
    answered: responses,
    responses,
    errors,
    latencyP95Ms: responses === 0 ? undefined : latencyMs,
    slowerThan: (limitMs) => [latencyMs > limitMs ? responses : 0, responses],
  };
}
