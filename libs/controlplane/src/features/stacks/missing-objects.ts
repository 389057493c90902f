import type { StackSpecs } from '@skep/compose';
import { isSwarmError } from '@skep/kernel';
import { isNetworkMode, type ServiceSpec } from '@skep/model';
import { resolveNetwork } from '@skep/orchestrator/core/commands/resolve';
import { projectOf, projectState, type ReadTx } from '@skep/store';

import { isManaged } from './qualify-stack.ts';

interface Reference {
  readonly kind: 'network' | 'secret' | 'config';
  readonly name: string;
  /** The field in the spec of the service. */
  readonly path: string;
}

export interface MissingObject extends Reference {
  /** The services that use it. `path` belongs to the first. */
  readonly services: readonly string[];
}

/** Returns the networks, secrets and configs that a stack's services use, and that neither exist nor are created by it. */
export function findMissingObjects(state: ReadTx, stack: StackSpecs): MissingObject[] {
  const tx = projectState(state, projectOf(state, stack.name));
  const created = {
    network: new Set(stack.networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec.name)),
    secret: new Set(stack.secrets.filter(isManaged).map(({ name }) => name)),
    config: new Set(stack.configs.filter(isManaged).map(({ name }) => name)),
  };
  const missing = new Map<string, MissingObject>();
  for (const spec of stack.services) {
    for (const reference of referencesOf(spec)) {
      const { kind, name } = reference;
      if (!created[kind].has(name) && !exists(tx, reference)) {
        const known = missing.get(`${kind}/${name}`) ?? { ...reference, services: [] };
        missing.set(`${kind}/${name}`, { ...known, services: [...new Set([...known.services, spec.name])] });
      }
    }
  }
  return [...missing.values()];
}

function referencesOf({ task: { networks = [], container } }: ServiceSpec): Reference[] {
  const { secrets = [], configs = [] } = container;
  return [
    ...networks.map(({ target }, index): Reference => ({
      kind: 'network',
      name: target,
      path: `task.networks[${String(index)}].target`,
    })),
    ...secrets.map(({ secretName }): Reference => ({
      kind: 'secret',
      name: secretName,
      path: 'task.container.secrets',
    })),
    ...configs.map(({ configName }): Reference => ({
      kind: 'config',
      name: configName,
      path: 'task.container.configs',
    })),
  ];
}

function exists(tx: ReadTx, { kind, name }: Reference): boolean {
  if (kind !== 'network') {
    return tx.byName(kind, name) !== undefined;
  }
  try {
    resolveNetwork(tx, name);
    return true;
  } catch (error: unknown) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return isNetworkMode(name);
  }
}
