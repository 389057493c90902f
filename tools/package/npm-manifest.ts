/** The fields of the root package.json that describe the installed package. */
export interface RootManifest {
  readonly name: string;
  readonly description: string;
  readonly license: string;
  readonly bin: Readonly<Record<string, string>>;
  readonly files: readonly string[];
  readonly dependencies: Readonly<Record<string, string>>;
}

/**
 * Returns the manifest of the released npm package. It depends on the binary-only Node packages because, unlike `node`,
 * they also work with --ignore-scripts.
 */
export function npmManifest(
  { name, description, license, bin, dependencies }: RootManifest,
  version: string,
  architectures: readonly string[],
): Record<string, unknown> {
  const { node = '', ...others } = dependencies;
  return {
    name,
    version,
    description,
    license,
    type: 'module',
    os: ['linux'],
    cpu: architectures,
    bin,
    dependencies: others,
    optionalDependencies: Object.fromEntries(architectures.map((cpu) => [`node-linux-${cpu}`, node])),
  };
}
