/** Help texts by key name. `*.labels` is the fallback for `labels` at every level. */
export type KeyHelp = Readonly<Record<string, string>>;

export function helpEntry(help: KeyHelp, name: string): string | undefined {
  const shared = `*.${name.slice(name.lastIndexOf('.') + 1)}`;
  return [name, shared].find((entry) => Object.hasOwn(help, entry));
}

export function helpOn(help: KeyHelp, name: string): string | undefined {
  const entry = helpEntry(help, name);
  return entry === undefined ? undefined : help[entry];
}
