/** Returns an object's name in the cluster: `<stack>_<key>`, unless it has an explicit name. */
export function scopedName(stackName: string, key: string, explicitName?: string): string {
  return explicitName ?? `${stackName}_${key}`;
}

/** The inverse of {@link scopedName}. Undefined if the name lacks the stack's prefix. */
export function keyInStack(stackName: string, name: string): string | undefined {
  const prefix = scopedName(stackName, '');
  return name.startsWith(prefix) ? name.slice(prefix.length) : undefined;
}

/** Returns the cluster name of a top-level network, volume, secret or config. */
export function declaredName(
  stackName: string,
  key: string,
  declared?: {
    readonly name?: string;
    readonly external?: { readonly isExternal: boolean; readonly name?: string };
  },
): string {
  const external = declared?.external?.isExternal === true ? (declared.external.name ?? key) : undefined;
  return scopedName(stackName, key, declared?.name ?? external);
}
