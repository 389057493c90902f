import { defined, isDeepEqual } from '@skep/kernel';
import {
  isEstablished,
  isSuspended,
  isUpdatePaused,
  isUpdating,
  type AutoscaleDecision,
  type AutoscaleMetricStatus,
  type AutoscaleStatus,
  type Service,
} from '@skep/model';
import type { AutoscalePolicy, AutoscaleTarget } from '@skep/model/autoscale-labels';
import { activeStageOf } from '@skep/model/staged-update';
import type { ReadTx } from '@skep/store';

import { nameOfNode } from '../../core/tasks/node-name.ts';
import { replicasIn } from '../../core/tasks/replicas.ts';
import { replicaHeadroom } from '../../placement/quota/headroom.ts';
import { autoscaleSettingOf, clampReplicas } from './autoscale-policy.ts';
import { observe, replicasOf, type Replicas, type AutoscaleSamples, type Observation } from './observe.ts';
import { continueHistory, stabilize, withRecommendation, type AutoscaleHistory } from './stabilize.ts';

/** Usage within this fraction of the target changes nothing. */
const TOLERANCE = 0.1;
/** One decision at most doubles the count, or adds this many replicas if that is more. */
const STEP_MIN = 4;
/** Nodes need this long to send two reports to a new leader. */
const REPORT_GRACE_MS = 30_000;
const SILENT_NODES_MAX = 10;

export interface AutoscaleInput {
  readonly tx: ReadTx;
  readonly service: Service;
  readonly samples: AutoscaleSamples;
  /** The history that the previous evaluation returned. */
  readonly history: AutoscaleHistory | undefined;
  readonly nowMs: number;
  readonly monotonicMs: number;
}

export interface AutoscaleEvaluation {
  readonly status: AutoscaleStatus;
  readonly history?: AutoscaleHistory;
  readonly decision?: Omit<AutoscaleDecision, 'atMs'>;
}

interface Reading extends AutoscaleTarget, Observation {
  readonly recommended: number;
}

/**
 * Decides on the replica count of a service, with the algorithm of the Kubernetes HorizontalPodAutoscaler. Returns
 * undefined for a service without autoscaling labels.
 */
export function evaluateAutoscale(input: AutoscaleInput): AutoscaleEvaluation | undefined {
  const { service } = input;
  const setting = autoscaleSettingOf(service.spec);
  if (setting.type === 'off' || service.pendingDelete === true) {
    return undefined;
  }
  const base = defined<Omit<AutoscaleStatus, 'state' | 'metrics'>>({
    id: service.id,
    name: service.spec.name,
    replicas: replicasIn(service.spec),
    lastDecision: service.lastAutoscale,
  });
  if (setting.type === 'invalid') {
    const error = `label ${setting.label}: ${setting.reason}`;
    return { status: { ...base, state: 'invalid', metrics: [], error } };
  }
  // A redeploy parses the labels again, and an equal policy must not restart the windows.
  const known = input.history?.policy;
  const policy = known !== undefined && isDeepEqual(known, setting.policy) ? known : setting.policy;
  const { targets: _targets, ...limits } = policy;
  const { outcome, ...rest } = evaluatePolicy(input, policy);
  return { ...rest, status: { ...base, ...limits, ...outcome } };
}

type Outcome = Pick<AutoscaleStatus, 'state' | 'metrics' | 'recommended' | 'waitMs' | 'silentNodes'>;

function evaluatePolicy(
  { tx, service, samples, history: previous, nowMs, monotonicMs }: AutoscaleInput,
  policy: AutoscalePolicy,
): Omit<AutoscaleEvaluation, 'status'> & { readonly outcome: Outcome } {
  const from = replicasIn(service.spec);
  const before = continueHistory(previous, { replicas: from, policy }, monotonicMs);
  const context = { tx, samples, nowMs, unchangedForMs: monotonicMs - before.sinceMs };
  const replicas = replicasOf(tx, service);
  const readings = policy.targets.map((target) =>
    toReading(target, observe(context, service, replicas, target), from),
  );
  const metrics = readings.map(toMetricStatus);
  const hold = holdOf(tx, service, replicas);
  if (hold !== undefined) {
    return { outcome: { state: hold, metrics }, history: withRecommendation(before, from, monotonicMs) };
  }
  const withinQuota = (count: number): number =>
    count > from ? Math.min(count, from + replicaHeadroom(tx, service)) : count;
  const inRange = withinQuota(clampReplicas(from, policy));
  if (inRange !== from) {
    const state = inRange > from ? 'scalingUp' : 'scalingDown';
    return { outcome: { state, metrics, recommended: inRange, waitMs: 0 }, decision: { from, to: inRange } };
  }
  const leading = readings.reduce((a, b) => (isHigher(b, a) ? b : a));
  const { recommended } = leading;
  const ceiling = replicas.pending > 0 ? from : Math.max(2 * from, from + STEP_MIN);
  const unlimited = Math.min(ceiling, clampReplicas(recommended, policy));
  const wanted = withinQuota(unlimited);
  // A gap in the samples does not end an overload, so the up window continues. Only a new sample can cause a decision.
  const isGap = wanted === from && replicas.overloaded.size > 0 && readings.some(isBetweenTasks);
  const latest = before.recommendations.at(-1)?.replicas ?? from;
  const history = withRecommendation(before, isGap ? Math.max(from, latest) : wanted, monotonicMs);
  if (wanted === from) {
    const silent = context.unchangedForMs < REPORT_GRACE_MS ? [] : silentNodesOf(tx, readings);
    const state = restingState({
      from,
      unlimited,
      recommended,
      policy,
      readings,
      silent,
      pending: replicas.pending,
    });
    const silentNodes = state === 'metricsMissing' ? silent : undefined;
    return { outcome: defined<Outcome>({ state, metrics, recommended, silentNodes }), history };
  }
  const { replicas: to, waitMs } = stabilize(history, monotonicMs);
  const outcome = { state: wanted > from ? 'scalingUp' : 'scalingDown', metrics, recommended, waitMs };
  const { metric, average: observed = 0, value: target } = leading;
  return { outcome, history, ...(to === from ? {} : { decision: { from, to, metric, observed, target } }) };
}

const isBetweenTasks = ({ average, silentNodeIds }: Reading): boolean =>
  average === undefined && silentNodeIds.length === 0;

/** Returns the state of a service whose count must not change, whatever its metrics are. */
function holdOf(tx: ReadTx, service: Service, { serving }: Replicas): string | undefined {
  const { spec, specVersion } = service;
  if (replicasIn(spec) === 0 || isSuspended(service)) {
    return 'paused';
  }
  // New tasks distort the metrics. Until one serves, the last good revision scales as usual.
  const hasNewTraffic =
    (activeStageOf(service)?.weight ?? 0) > 0 || serving.some((task) => task.specVersion === specVersion);
  const hasGoodRevision = service.lastGood !== undefined || isEstablished(service);
  if (isUpdating(service) && (!hasGoodRevision || hasNewTraffic)) {
    return 'updating';
  }
  if (isUpdatePaused(service) && !hasGoodRevision) {
    return 'updatePaused';
  }
  return undefined;
}

/** An incomplete metric never scales down. */
function toReading(target: AutoscaleTarget, observation: Observation, replicas: number): Reading {
  // Rounding removes the floating-point error that would add a replica to an exact multiple.
  const needed = Math.round((observation.total / target.value) * 1e6) / 1e6;
  const isOnTarget = Math.abs(needed - replicas) <= TOLERANCE * replicas + 1e-9;
  const count = isOnTarget ? replicas : Math.ceil(needed);
  return {
    ...target,
    ...observation,
    recommended: observation.isComplete ? count : Math.max(count, replicas),
  };
}

function isHigher(a: Reading, b: Reading): boolean {
  return a.recommended === b.recommended
    ? a.total / a.value > b.total / b.value
    : a.recommended > b.recommended;
}

function toMetricStatus({ metric, value, average, isComplete }: Reading): AutoscaleMetricStatus {
  return defined({ metric, target: value, observed: average, isComplete });
}

function silentNodesOf(tx: ReadTx, readings: readonly Reading[]): string[] {
  const ids = new Set(readings.flatMap(({ silentNodeIds }) => silentNodeIds));
  const names = [...ids].map((id) => {
    const node = tx.get('node', id);
    return node === undefined ? id : nameOfNode(node);
  });
  return names.sort().slice(0, SILENT_NODES_MAX);
}

interface Rest {
  readonly from: number;
  /** The count that the service would get without a quota. */
  readonly unlimited: number;
  readonly recommended: number;
  readonly policy: AutoscalePolicy;
  readonly readings: readonly Reading[];
  readonly silent: readonly string[];
  readonly pending: number;
}

/** Returns the reason why the count stays as it is. */
function restingState({ from, unlimited, recommended, policy, readings, silent, pending }: Rest): string {
  if (unlimited > from) {
    return 'atQuota';
  }
  if (pending > 0) {
    return 'pending';
  }
  if (recommended > policy.max) {
    return 'atMaximum';
  }
  if (silent.length > 0) {
    return 'metricsMissing';
  }
  if (readings.some(({ isComplete }) => !isComplete)) {
    return 'measuring';
  }
  return recommended < from ? 'atMinimum' : 'stable';
}
