import type { ServiceRow } from '../../../live/rows.ts';

export type ResourceKind = 'volume' | 'secret' | 'config';

export interface Resource {
  readonly kind: ResourceKind;
  readonly name: string;
}

/** Returns the named volumes, secrets and configs that a service mounts, each once. */
export function resourcesOf({ spec }: Pick<ServiceRow, 'spec'>): Resource[] {
  const { mounts = [], secrets = [], configs = [] } = spec.task.container;
  const named = (kind: ResourceKind, names: readonly string[]) =>
    [...new Set(names)].filter((name) => name !== '').map((name) => ({ kind, name }));
  return [
    ...named(
      'volume',
      mounts.map(({ type, source = '' }) => (type === 'volume' ? source : '')),
    ),
    ...named(
      'secret',
      secrets.map(({ secretName }) => secretName),
    ),
    ...named(
      'config',
      configs.map(({ configName }) => configName),
    ),
  ];
}

/** Returns the name that an object has in the Compose file of its stack. */
export function shortName(stack: string, name: string): string {
  return name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}
