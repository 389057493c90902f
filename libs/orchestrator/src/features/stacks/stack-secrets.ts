import { isDataOfStack } from '@skep/model/stack-data';
import { UNCHANGED } from '@skep/model/unchanged';
import { VAULT_LABEL } from '@skep/model/vault';
import type { ReadTx } from '@skep/store';

import { originalNameOf } from '../../core/commands/payload-versions.ts';
import { objectsOfStack } from './stack-prune.ts';

/**
 * Returns the IDs of the secrets that the removal of a stack keeps. A template generates its passwords and keys into
 * variables, so the cluster has their only copy, and the data in the volumes needs them.
 */
export function secretsKeptWithData(tx: ReadTx, name: string): Set<string> {
  const stack = tx.byName('stack', name);
  const { services, secrets } = objectsOfStack(tx, name);
  // Without a stack and services, an earlier removal has left the secrets.
  const mayBeGenerated =
    stack === undefined ? services.length === 0 : Object.values(stack.variables ?? {}).includes(UNCHANGED);
  const isNeeded =
    mayBeGenerated &&
    tx.get('preview', name) === undefined &&
    tx.list('volume').some((copy) => isDataOfStack({ ...copy, storage: copy.observed?.storage }, name));
  return new Set(
    (isNeeded ? secrets : [])
      .filter(
        (secret) => originalNameOf(secret) === undefined && secret.spec.labels?.[VAULT_LABEL] === undefined,
      )
      .map(({ id }) => id),
  );
}
