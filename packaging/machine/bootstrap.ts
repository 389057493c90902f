/** Debian 12. */
export const RELEASE = 'bookworm';
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** Documentation and translations below /usr/share, which would take a third of the disk. */
export const EXCLUDED_PATHS: readonly string[] = ['doc/*', 'man/*', 'locale/*', 'info/*'];

/** Describes a Debian root filesystem for mmdebstrap. */
export interface Bootstrap {
  /** Defaults to {@link RELEASE}. */
  readonly release?: string;
  readonly architecture: string;
  readonly packages: readonly string[];
  /** Additional mmdebstrap options. */
  readonly options: readonly string[];
}

/**
 * Returns sources.list lines for `release` that use this host's Debian 12 mirrors. If the host has none, the list is empty
 * and mmdebstrap uses Debian's default mirror. `targets` is the output of `apt-get indextargets` in the format
 * `$(REPO_URI) $(RELEASE) $(COMPONENT)`.
 */
export function sourcesFor(targets: string, release: string = RELEASE): readonly string[] {
  const suites = ['', '-updates', '-security'].map((suffix) => `${RELEASE}${suffix}`);
  const lines = targets.split('\n').flatMap((line) => {
    const [uri = '', suite = '', component = ''] = line.trim().split(/\s+/);
    const isDebian = /\/debian(-security)?\/?$/.test(uri);
    return isDebian && suites.includes(suite) && component === 'main'
      ? [`deb [signed-by=${KEYRING}] ${uri} ${suite} main`]
      : [];
  });
  const hasRelease = lines.some((line) => line.includes(` ${RELEASE} `));
  return hasRelease ? [...new Set(lines)].map((line) => line.replace(` ${RELEASE}`, ` ${release}`)) : [];
}

/** Returns the mmdebstrap arguments that create the root filesystem in `directory`. */
export function bootstrapArguments(
  directory: string,
  sources: readonly string[],
  { release = RELEASE, architecture, packages, options }: Bootstrap,
): readonly string[] {
  return [
    '--quiet',
    '--mode=root',
    '--variant=minbase',
    `--architectures=${architecture}`,
    '--format=directory',
    ...EXCLUDED_PATHS.map((path) => `--dpkgopt=path-exclude=/usr/share/${path}`),
    ...options,
    `--include=${packages.join(',')}`,
    release,
    directory,
    ...sources,
  ];
}
