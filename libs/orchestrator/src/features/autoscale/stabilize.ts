import type { AutoscalePolicy } from '@skep/model/autoscale-labels';

/** Without a recommendation for this long, the load in between is unknown. */
const GAP_MS_MAX = 30_000;

/** A replica count, and the last time at which it was recommended. */
interface Recommendation {
  readonly replicas: number;
  readonly atMs: number;
}

/**
 * The recent recommendations for a service, by the leader's monotonic clock. It starts with the current count, so a new
 * leader, a manual scale and a decision all restart both windows.
 */
export interface AutoscaleHistory {
  readonly replicas: number;
  readonly policy: AutoscalePolicy;
  readonly sinceMs: number;
  /** Oldest first. */
  readonly recommendations: readonly Recommendation[];
}

/** Returns the history if it still applies, or else a new one. */
export function continueHistory(
  history: AutoscaleHistory | undefined,
  { replicas, policy }: Pick<AutoscaleHistory, 'replicas' | 'policy'>,
  nowMs: number,
): AutoscaleHistory {
  const lastMs = history?.recommendations.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY;
  if (history?.replicas !== replicas || nowMs - lastMs > GAP_MS_MAX) {
    return { replicas, policy, sinceMs: nowMs, recommendations: [{ replicas, atMs: nowMs }] };
  }
  // Recommendations for other targets are void, and a longer window would reach beyond those that were kept.
  return history.policy === policy
    ? history
    : { ...history, policy, recommendations: [{ replicas, atMs: nowMs }] };
}

export function withRecommendation(
  history: AutoscaleHistory,
  replicas: number,
  nowMs: number,
): AutoscaleHistory {
  const keptMs = Math.max(history.policy.upWindowMs, history.policy.downWindowMs);
  const kept = history.recommendations.filter(
    (each) => each.replicas !== replicas && nowMs - each.atMs < keptMs,
  );
  return { ...history, recommendations: [...kept, { replicas, atMs: nowMs }] };
}

/**
 * Returns the count to scale to: the lowest recommendation of the up window, or the highest of the down window. If the
 * window holds the service back, `waitMs` is the time until it no longer does.
 */
export function stabilize(
  { replicas, policy, recommendations }: AutoscaleHistory,
  nowMs: number,
): { readonly replicas: number; readonly waitMs: number } {
  const latest = recommendations.at(-1)?.replicas ?? replicas;
  const direction = Math.sign(latest - replicas);
  const windowMs = direction > 0 ? policy.upWindowMs : policy.downWindowMs;
  const recent = recommendations.filter(({ atMs }) => nowMs - atMs < windowMs);
  const opposed = recent.findLast((each) => Math.sign(each.replicas - replicas) !== direction);
  if (opposed !== undefined) {
    return { replicas, waitMs: Math.ceil(opposed.atMs + windowMs - nowMs) };
  }
  const counts = [latest, ...recent.map((each) => each.replicas)];
  return { replicas: direction > 0 ? Math.min(...counts) : Math.max(...counts), waitMs: 0 };
}
