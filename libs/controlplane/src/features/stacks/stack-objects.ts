import { defined } from '@skep/kernel';
import type { ConfigSpec } from '@skep/model';
import { VAULT_LABEL } from '@skep/model/vault';
import { originalNameOf } from '@skep/orchestrator/core/commands/payload-versions';
import { objectsOfStack, type StackPayload } from '@skep/orchestrator/features/stacks/stack';
import type { WriteTx } from '@skep/store';

import type { PlannedObject } from './plan-builder.ts';
import { isManaged } from './qualify-stack.ts';
import type { DesiredStack } from './stack-sources.ts';

/** Returns the objects of the stack before the deploy, by ID. Objects that it adopts are found by name. */
export function snapshotOf(tx: WriteTx, name: string): ReadonlyMap<string, PlannedObject> {
  const { services, networks, secrets, configs } = objectsOfStack(tx, name);
  const objects: PlannedObject[] = [...services, ...networks, ...secrets, ...configs];
  return new Map(objects.map((object) => [object.id, object]));
}

/**
 * Reports whether a secret or config has a newer version. Its removal, once it is unused, is not a change of the stack.
 */
export function isOldVersion(object: PlannedObject | undefined): boolean {
  return object !== undefined && 'data' in object && originalNameOf(object) !== undefined;
}

export function managedPayloads(
  kind: 'secret' | 'config',
  { former, ...stack }: DesiredStack,
): StackPayload<ConfigSpec>[] {
  return stack[`${kind}s`].filter(isManaged).map(({ name, labels, data, templating }) =>
    defined({
      spec: defined({ name, labels: { ...labels }, templating }),
      data,
      // Vault may have revoked the value of an earlier revision.
      from: kind === 'secret' && VAULT_LABEL in labels ? undefined : former?.payloads[`${kind}/${name}`],
    }),
  );
}
