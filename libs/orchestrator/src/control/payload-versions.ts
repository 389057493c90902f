import { isTerminalState, type Config, type Secret, type TaskSpec } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

export type PayloadKind = 'secret' | 'config';

/** Label on a previous version of a secret or config. It holds the original name, which the newest version now has. */
const ORIGINAL_NAME_LABEL = 'skep.former';
const NAME_LENGTH_MAX = 64;

export const originalNameOf = ({ spec }: Secret | Config): string | undefined =>
  spec.labels?.[ORIGINAL_NAME_LABEL];

/** Renames a secret or config to `name.N` to free its name. Services and rollbacks can still use it. */
export function retirePayload(tx: WriteTx, kind: PayloadKind, payload: Secret | Config): void {
  const { name, labels } = payload.spec;
  let number = 1;
  const numbered = (): string => `${name.slice(0, NAME_LENGTH_MAX - 5)}.${String(number)}`;
  while (tx.byName(kind, numbered()) !== undefined) {
    number += 1;
  }
  const spec = { name: numbered(), labels: { ...labels, [ORIGINAL_NAME_LABEL]: name } };
  tx.update(kind, { ...payload, spec });
}

/** Whether a previous spec or a live task still references a secret or config. */
export function isStillReferenced(tx: ReadTx, kind: PayloadKind, id: string): boolean {
  return tx.list('service').some(({ id: serviceId, previousSpec }) => {
    const live = tx.tasksByService(serviceId).filter(({ status }) => !isTerminalState(status.state));
    const specs = [previousSpec?.task, ...live.map(({ spec }) => spec)];
    return specs.some((task) => task !== undefined && hasPayload(task, kind, id));
  });
}

function hasPayload({ container }: TaskSpec, kind: PayloadKind, id: string): boolean {
  return kind === 'secret'
    ? (container.secrets ?? []).some(({ secretId }) => secretId === id)
    : (container.configs ?? []).some(({ configId }) => configId === id);
}
