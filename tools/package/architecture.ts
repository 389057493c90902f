/** A CPU architecture, as each packaging system names it. */
export interface Architecture {
  /** The name in Node and npm. */
  readonly npm: 'x64' | 'arm64';
  readonly debian: 'amd64' | 'arm64';
  readonly conda: 'linux-64' | 'linux-aarch64';
  /** As `uname -m` prints it. */
  readonly machine: 'x86_64' | 'aarch64';
}

export const ARCHITECTURES: readonly Architecture[] = [
  { npm: 'x64', debian: 'amd64', conda: 'linux-64', machine: 'x86_64' },
  { npm: 'arm64', debian: 'arm64', conda: 'linux-aarch64', machine: 'aarch64' },
];

/** @throws Error that lists the supported architectures. */
export function architectureOf(name: string): Architecture {
  const found = ARCHITECTURES.find(({ npm, debian }) => name === npm || name === debian);
  if (found === undefined) {
    const names = ARCHITECTURES.map(({ debian }) => debian).join(', ');
    throw new Error(`--arch ${JSON.stringify(name)}: must be one of ${names}`);
  }
  return found;
}
