import type { FindingView, RouteUsage } from '@skep/contract';
import { byNewestDeployment } from '@skep/model/current-deployment';
import { compareSeverity } from '@skep/reasons';

import type { Health, HealthState } from '../../live/health.ts';
import type { DeploymentRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import type { StackSummary } from '../stacks/use-stacks.ts';

/** A stack, or a service that belongs to no stack. */
export interface Application extends Pick<StackSummary, 'name' | 'services' | 'deployment'> {
  readonly kind: 'stack' | 'service';
  readonly state: HealthState;
}

/** An unchanged application keeps its identity, so that its row does not render again. */
const cache = new WeakMap<StackSummary | SummarisedService, Application>();

function cached(key: StackSummary | SummarisedService, application: Application): Application {
  const last = cache.get(key);
  const result = last !== undefined && last.deployment === application.deployment ? last : application;
  cache.set(key, result);
  return result;
}

/** Returns the applications by name. Those with a problem come first. */
export function applicationsOf(
  stacks: readonly StackSummary[],
  services: readonly SummarisedService[],
  deployments: readonly DeploymentRow[],
): readonly Application[] {
  const byTarget = Map.groupBy(deployments.toSorted(byNewestDeployment), ({ targetId }) => targetId);
  const single = services
    .filter(({ summary }) => summary.stack === undefined)
    .map((row) =>
      cached(row, {
        kind: 'service',
        name: row.service.spec.name,
        state: row.summary.state,
        services: [row],
        deployment: byTarget.get(row.service.id)?.[0],
      }),
    );
  const rank = ({ state: { family } }: Application) =>
    family === 'bad' || family === 'warn' ? family : 'ok';
  return [...stacks.map((stack) => cached(stack, { ...stack, kind: 'stack' })), ...single].sort(
    (a, b) => compareSeverity(rank(a), rank(b)) || (a.name < b.name ? -1 : 1),
  );
}

/** Returns the findings that the page of an application shows. It omits those of nodes, which need their own remedy. */
export function findingsOf({ kind, name, services }: Application, health: Health): readonly FindingView[] {
  const { findings } = health.of(kind, kind === 'stack' ? name : (services[0]?.service.id ?? ''));
  return findings.filter(({ subject }) => subject.kind !== 'node');
}

export interface Traffic {
  readonly requestsPerSecond: number;
  /** The share of the requests with a 5xx response. */
  readonly errorRate: number;
}

/** Adds up the traffic of routes. It is undefined if none was measured. */
export function totalTraffic(routes: readonly Pick<RouteUsage, 'usage'>[]): Traffic | undefined {
  const measured = routes.flatMap(({ usage }) => usage ?? []);
  const requestsPerSecond = measured.reduce((sum, usage) => sum + usage.requestsPerSecond, 0);
  const errors = measured.reduce((sum, usage) => sum + usage.serverErrorsPerSecond, 0);
  return measured.length === 0
    ? undefined
    : { requestsPerSecond, errorRate: requestsPerSecond === 0 ? 0 : Math.min(1, errors / requestsPerSecond) };
}
