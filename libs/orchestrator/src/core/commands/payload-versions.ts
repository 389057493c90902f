import {
  ORIGINAL_NAME_LABEL,
  compareTaskStates,
  originServiceIdOf,
  type Config,
  type Secret,
  type Task,
  type TaskSpec,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { isActive, isAlive } from '../tasks/slot.ts';

export type PayloadKind = 'secret' | 'config';

const NAME_LENGTH_MAX = 64;

export const originalNameOf = ({ spec }: Secret | Config): string | undefined =>
  spec.labels?.[ORIGINAL_NAME_LABEL];

/** Returns the spec that a secret or config had while it was the newest version. */
export function originalSpecOf({ spec }: Secret | Config): Secret['spec'] {
  const { [ORIGINAL_NAME_LABEL]: name, ...labels } = spec.labels ?? {};
  return name === undefined ? spec : { ...spec, name, labels };
}

/** Renames a secret or config to `name.N` to free its name. Services and rollbacks can still use it. */
export function retirePayload(tx: WriteTx, kind: PayloadKind, payload: Secret | Config): void {
  const { labels } = payload.spec;
  const name = originalNameOf(payload) ?? payload.spec.name;
  let number = 1;
  const numbered = (): string => `${name.slice(0, NAME_LENGTH_MAX - 5)}.${String(number)}`;
  while (tx.byName(kind, numbered()) !== undefined) {
    number += 1;
  }
  const spec = { ...payload.spec, name: numbered(), labels: { ...labels, [ORIGINAL_NAME_LABEL]: name } };
  tx.update(kind, { ...payload, spec });
}

/**
 * Returns a one-off task or a task of a scheduled job that needs a secret or config to start. An update of the service
 * does not replace these tasks, so they would wait for a removed object until they time out.
 */
export function startingRunUsing(tx: ReadTx, kind: PayloadKind, id: string): Task | undefined {
  return liveTasksUsing(tx, kind, id).find((task) => {
    const service = tx.get('service', originServiceIdOf(task));
    const isRun = task.oneOff !== undefined || service?.schedule !== undefined;
    const isStarting = isActive(task) && compareTaskStates(task.status.state, 'running') < 0;
    return isRun && isStarting && service !== undefined && service.pendingDelete !== true;
  });
}

export function liveTasksUsing(tx: ReadTx, kind: PayloadKind, id: string): Task[] {
  return tx.find('task', 'payload', id).filter((task) => isAlive(task) && hasPayload(task.spec, kind, id));
}

function hasPayload({ container }: TaskSpec, kind: PayloadKind, id: string): boolean {
  return kind === 'secret'
    ? (container.secrets ?? []).some(({ secretId }) => secretId === id)
    : (container.configs ?? []).some(({ configId }) => configId === id);
}
