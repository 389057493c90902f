import { isDeepStrictEqual } from 'node:util';

import { type ObservedCondition } from '@skep/model';
import { type ConditionReport } from '@skep/wire';

import type { LogProblems } from '../../engine/api/engine-api.ts';
import type { PortConflicts } from '../../network/api/network-api.ts';

/** Keeps the list within the size limit of a condition's parameter. */
const PORTS_MAX = 80;
const PARAM_LENGTH_MAX = 1024;

/** Returns a function that keeps the conditions `portConflict` and `portReserved` up to date. */
export function portConditions(conditions: NodeConditions | undefined): (conflicts: PortConflicts) => void {
  return ({ inUse, reserved }) => {
    conditions?.set('portConflict', portParams(inUse));
    conditions?.set('portReserved', portParams(reserved));
  };
}

function portParams(held: ReadonlySet<string>): Record<string, string> | undefined {
  const ports = [...held].map((key) => key.split('/').reverse().join('/')).sort();
  return ports.length === 0 ? undefined : { ports: ports.slice(0, PORTS_MAX).join(', ') };
}

/** Returns a function that keeps the conditions `logsFailing` and `logsDropped` up to date. */
export function logConditions(conditions: NodeConditions): (problems: LogProblems) => void {
  const list = (names: readonly string[]): string => names.join(', ').slice(0, PARAM_LENGTH_MAX);
  return ({ failing, causes, dropping }) => {
    const params = { names: list(failing), causes: list(causes) };
    conditions.set('logsFailing', failing.length === 0 ? undefined : params);
    conditions.set('logsDropped', dropping.length === 0 ? undefined : { names: list(dropping) });
  };
}

/** The conditions that this host observes. Reports them to the leader while there is a session. */
export class NodeConditions {
  readonly #byKind = new Map<string, ObservedCondition>();
  #send: ((report: ConditionReport) => void) | undefined;

  list(): ObservedCondition[] {
    return [...this.#byKind.values()];
  }

  /** Raises or updates a condition, or clears it without `params`. Each change is a Raft entry, so keep `params` stable. */
  set(kind: string, params: Readonly<Record<string, string>> | undefined): void {
    if (isDeepStrictEqual(this.#byKind.get(kind)?.params, params)) {
      return;
    }
    if (params === undefined) {
      this.#byKind.delete(kind);
    } else {
      this.#byKind.set(kind, { kind, params });
    }
    this.#report();
  }

  connected(send: (report: ConditionReport) => void): void {
    this.#send = send;
    this.#report();
  }

  disconnected(): void {
    this.#send = undefined;
  }

  #report(): void {
    this.#send?.({ t: 'conditions', conditions: this.list() });
  }
}
