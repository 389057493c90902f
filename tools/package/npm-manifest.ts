/** The fields of the root package.json that describe the installed package. */
export interface RootManifest {
  readonly name: string;
  readonly description: string;
  readonly license: string;
  readonly bin: Readonly<Record<string, string>>;
  readonly files: readonly string[];
  readonly dependencies: Readonly<Record<string, string>>;
}

/** Returns the manifest of the released npm package, which contains Node and PostgreSQL for one `cpu`. */
export function npmManifest(
  { name, description, license, bin, dependencies }: RootManifest,
  version: string,
  cpu: string,
): Record<string, unknown> {
  return {
    name,
    version,
    description,
    license,
    type: 'module',
    os: ['linux'],
    cpu: [cpu],
    bin,
    dependencies,
  };
}
