import { parseSidecarNetwork } from '@skep/model';

import { DIAGNOSTICS_MAX } from '../diagnostics/diagnostics.ts';
import type { ComposeFile, ComposeService } from '../shape/compose-file.ts';

type DependencyGraph = ReadonlyMap<string, readonly string[]>;

/** The relations between the services of a file. They are computed once, because there can be a thousand services. */
export interface Relations {
  /** The aliases that other services' `links` give to a service. */
  readonly linkedNames: ReadonlyMap<string, readonly string[]>;
  /** The start dependencies that `links` and `volumes_from` imply. Empty if they would create a cycle. */
  readonly linkedServices: DependencyGraph;
  /** The services that others require to complete. */
  readonly awaited: ReadonlySet<string>;
  /** The services in a dependency cycle, up to the limit on diagnostics. */
  readonly inCycle: ReadonlySet<string>;
}

export function relationsOf({ services }: ComposeFile): Relations {
  const linkedNames = new Map<string, string[]>();
  const linkedServices = new Map<string, string[]>();
  const awaited = new Set<string>();
  const graph = new Map<string, string[]>();
  for (const [key, service] of services ?? []) {
    const { links = [], volumes_from: sharing = [], depends_on: dependsOn } = service;
    linkedServices.set(
      key,
      [...links, ...sharing].map((link) => link.split(':')[0] ?? ''),
    );
    for (const link of links) {
      const [target = '', name] = link.split(':');
      if (name !== undefined) {
        const names = linkedNames.get(target) ?? [];
        names.push(name);
        linkedNames.set(target, names);
      }
    }
    for (const [other, { condition }] of dependsOn ?? []) {
      if (condition === 'service_completed_successfully') {
        awaited.add(other);
      }
    }
    graph.set(key, requiredKeysOf(service));
  }
  const blocked = blockedByCycles(graph);
  const all = new Map(
    [...graph].map(([key, others]) => [key, [...others, ...(linkedServices.get(key) ?? [])]]),
  );
  const stuck = [...blocked].slice(0, DIAGNOSTICS_MAX);
  return {
    linkedNames,
    linkedServices: blockedByCycles(all).size === blocked.size ? linkedServices : new Map(),
    awaited,
    inCycle: new Set(stuck.filter((key) => isInCycle(key, graph))),
  };
}

/** Returns the services that must start first. */
function requiredKeysOf({ depends_on: dependsOn, network_mode: mode }: ComposeService): string[] {
  return [...(dependsOn?.keys() ?? []), parseSidecarNetwork(mode)].filter((key) => key !== undefined);
}

/** Returns the services that a topological sort (Kahn's algorithm) leaves over: those in or behind a cycle. */
function blockedByCycles(graph: DependencyGraph): Set<string> {
  const dependents = new Map<string, string[]>();
  const missing = new Map<string, number>();
  for (const [key, others] of graph) {
    const defined = others.filter((other) => graph.has(other));
    missing.set(key, defined.length);
    for (const other of defined) {
      const followers = dependents.get(other) ?? [];
      followers.push(key);
      dependents.set(other, followers);
    }
  }
  const remaining = new Set(graph.keys());
  const ready = [...remaining].filter((key) => missing.get(key) === 0);
  for (let key = ready.pop(); key !== undefined; key = ready.pop()) {
    remaining.delete(key);
    for (const follower of dependents.get(key) ?? []) {
      const count = (missing.get(follower) ?? 0) - 1;
      missing.set(follower, count);
      if (count === 0) {
        ready.push(follower);
      }
    }
  }
  return remaining;
}

function isInCycle(key: string, graph: DependencyGraph): boolean {
  const seen = new Set<string>();
  const stack = [key];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    for (const other of graph.get(next) ?? []) {
      if (other === key) {
        return true;
      }
      if (!seen.has(other)) {
        seen.add(other);
        stack.push(other);
      }
    }
  }
  return false;
}
