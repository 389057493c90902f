/** The systemd units that the maintainer scripts manage. */
export interface UnitNames {
  /** Units with an `[Install]` section, which an installation enables and starts. */
  readonly enabled: readonly string[];
  readonly all: readonly string[];
}

/** Classifies units. Templates (`name@.service`) are skipped, because they have no instance to start. */
export function unitNames(units: Readonly<Record<string, string>>): UnitNames {
  const all = Object.keys(units)
    .filter((name) => !name.includes('@'))
    .toSorted();
  return { all, enabled: all.filter((name) => /^\[Install\]$/m.test(units[name] ?? '')) };
}

/** Returns a self-contained script: inlines the shared functions and replaces all `@NAME@` placeholders. */
export function fillScript(
  script: string,
  shared: string,
  { enabled, all }: UnitNames,
  variables: Readonly<Record<string, string>> = {},
): string {
  const values: Readonly<Record<string, string>> = {
    ...variables,
    ALL: all.join(' '),
    ENABLED: enabled.join(' '),
    RESTARTED: enabled.filter((name) => name.endsWith('.service')).join(' '),
  };
  return script
    .replace('# @host.sh@\n', () => shared)
    .replace(/@([A-Z]+)@/g, (found, name: string) => {
      const value = values[name];
      if (value === undefined) {
        throw new Error(`${found} has no value`);
      }
      return value;
    });
}
