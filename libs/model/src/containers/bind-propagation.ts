/** The propagation modes of a bind mount. See mount_namespaces(7). */
export const BIND_PROPAGATIONS = ['private', 'rprivate', 'shared', 'rshared', 'slave', 'rslave'] as const;
export type BindPropagation = (typeof BIND_PROPAGATIONS)[number];

export function isBindPropagation(name: string): name is BindPropagation {
  return BIND_PROPAGATIONS.some((mode) => mode === name);
}
