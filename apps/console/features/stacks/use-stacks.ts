'use client';

import { useMemo } from 'react';

import { stackState } from '@skep/reasons';

import { SEVERITY_STATES, withHealth, type HealthState, type SubjectHealth } from '../../live/health.ts';
import { useRows, useSummaries } from '../../live/live.tsx';
import type { DeploymentRow, StackRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import { useHealth } from '../../live/use-health.ts';
import { useCurrentDeployment } from '../deployments/outcome.tsx';

export interface StackSummary {
  readonly name: string;
  /** Undefined for a stack that exists only as service labels, because it was deployed object by object. */
  readonly stack: StackRow | undefined;
  readonly services: readonly SummarisedService[];
  readonly state: HealthState;
  readonly health: SubjectHealth;
  /** The current deployment of the stack or of one of its services. */
  readonly deployment: DeploymentRow | undefined;
}

/** Keyed by a stack's first service, or by its row if it has none. */
const cache = new WeakMap<SummarisedService | StackRow, StackSummary>();

/** Returns the cached summary while the stack and its services are unchanged, so that its row does not re-render. */
function summaryOf(parts: Omit<StackSummary, 'state'>): StackSummary {
  const { stack, services, deployment, health } = parts;
  const key = services[0] ?? stack;
  const last = key === undefined ? undefined : cache.get(key);
  const isSame =
    last?.stack === stack &&
    last?.deployment === deployment &&
    last?.health === health &&
    last.services.length === services.length &&
    last.services.every((service, at) => service === services[at]);
  if (last !== undefined && isSame) {
    return last;
  }
  const observed = stackState(services.map(({ summary }) => summary.state));
  const row = {
    ...parts,
    state: withHealth(observed.family === 'wait' ? SEVERITY_STATES.unknown : observed, health),
  };
  if (key !== undefined) {
    cache.set(key, row);
  }
  return row;
}

/** Returns all stacks sorted by name, including those that exist only as service labels. */
export function useStacks(): readonly StackSummary[] {
  const stacks = useRows('stacks');
  const services = useSummaries();
  const health = useHealth();
  const deploymentOf = useCurrentDeployment();
  return useMemo(() => {
    const byName = new Map(stacks.map((stack) => [stack.name, stack]));
    const byStack = Map.groupBy(services, ({ summary }) => summary.stack);
    const names = new Set([...byName.keys(), ...byStack.keys()].filter((name) => name !== undefined));
    return [...names].sort().map((name) => {
      const stack = byName.get(name);
      const members = byStack.get(name) ?? [];
      return summaryOf({
        name,
        stack,
        services: members,
        deployment: deploymentOf(stack, members),
        health: health.of('stack', name),
      });
    });
  }, [stacks, services, deploymentOf, health]);
}
