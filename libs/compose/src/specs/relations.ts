import { DIAGNOSTICS_MAX } from '../diagnostics.ts';
import type { ComposeFile } from '../shape/compose-file.ts';

/** The dependencies of each service. */
type Waits = ReadonlyMap<string, readonly string[]>;

/** The relations between the services of a file. They are computed once, because there can be a thousand services. */
export interface Relations {
  /** The aliases that other services' `links` give to a service. */
  readonly linkedNames: ReadonlyMap<string, readonly string[]>;
  /** The start dependencies that `links` and `volumes_from` imply. Empty if they would create a cycle. */
  readonly linkedServices: Waits;
  /** The services that others require to complete. */
  readonly awaited: ReadonlySet<string>;
  /** The services in a dependency cycle, up to the limit on diagnostics. */
  readonly waitingForThemselves: ReadonlySet<string>;
}

export function relationsOf({ services }: ComposeFile): Relations {
  const linkedNames = new Map<string, string[]>();
  const linkedServices = new Map<string, string[]>();
  const awaited = new Set<string>();
  const waits = new Map<string, string[]>();
  for (const [key, { links = [], volumes_from: sharing = [], depends_on: wanted }] of services ?? []) {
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
    for (const [other, { condition }] of wanted ?? []) {
      if (condition === 'service_completed_successfully') {
        awaited.add(other);
      }
    }
    waits.set(key, [...(wanted?.keys() ?? [])]);
  }
  const ring = neverStarting(waits);
  const all = new Map(
    [...waits].map(([key, others]) => [key, [...others, ...(linkedServices.get(key) ?? [])]]),
  );
  const stuck = [...ring].slice(0, DIAGNOSTICS_MAX);
  return {
    linkedNames,
    linkedServices: neverStarting(all).size === ring.size ? linkedServices : new Map(),
    awaited,
    waitingForThemselves: new Set(stuck.filter((key) => waitsForItself(key, waits))),
  };
}

/** Returns the services that a topological sort (Kahn's algorithm) leaves over: those in or behind a cycle. */
function neverStarting(waits: Waits): Set<string> {
  const waiting = new Map<string, string[]>();
  const missing = new Map<string, number>();
  for (const [key, others] of waits) {
    const known = others.filter((other) => waits.has(other));
    missing.set(key, known.length);
    for (const other of known) {
      const followers = waiting.get(other) ?? [];
      followers.push(key);
      waiting.set(other, followers);
    }
  }
  const left = new Set(waits.keys());
  const ready = [...left].filter((key) => missing.get(key) === 0);
  for (let key = ready.pop(); key !== undefined; key = ready.pop()) {
    left.delete(key);
    for (const follower of waiting.get(key) ?? []) {
      const count = (missing.get(follower) ?? 0) - 1;
      missing.set(follower, count);
      if (count === 0) {
        ready.push(follower);
      }
    }
  }
  return left;
}

function waitsForItself(key: string, waits: Waits): boolean {
  const seen = new Set<string>();
  const open = [key];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    for (const other of waits.get(next) ?? []) {
      if (other === key) {
        return true;
      }
      if (!seen.has(other)) {
        seen.add(other);
        open.push(other);
      }
    }
  }
  return false;
}
