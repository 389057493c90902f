/** Package metadata, derived from the file's name and magic bytes. */
export interface PackageFile {
  readonly kind: 'deb' | 'archive';
  /** The file name on the host, whose extension selects the installer. */
  readonly name: string;
  readonly version: string | undefined;
  /** The architecture, as in `uname -m`. Undefined for a renamed file, which the host's installer then checks. */
  readonly machine: string | undefined;
}

const MACHINES: Readonly<Record<string, string>> = {
  amd64: 'x86_64',
  x64: 'x86_64',
  arm64: 'aarch64',
};

/** Converts Node's `process.arch` to the name that `uname -m` prints. */
export function machineOf(arch: string): string {
  return MACHINES[arch] ?? arch;
}

/** Returns undefined for a file that is neither a .deb nor a tarball. */
export function describePackage(fileName: string, head: Buffer): PackageFile | undefined {
  const archive = /^skep-(.+)-linux-(\w+)\.tar\.\w+$/.exec(fileName);
  const deb = /^skep_(.+)_(\w+)\.deb$/.exec(fileName);
  const [, version, arch] = archive ?? deb ?? [];
  const machine = arch === undefined ? undefined : MACHINES[arch];
  if (head.subarray(0, 8).toString('latin1') === '!<arch>\n') {
    // dpkg writes pre-releases with a tilde.
    return { kind: 'deb', name: 'skep.deb', version: version?.replace('~', '-'), machine };
  }
  const isGzip = head.subarray(0, 2).toString('hex') === '1f8b';
  const isXz = head.subarray(0, 6).toString('hex') === 'fd377a585a00';
  return isGzip || isXz
    ? { kind: 'archive', name: `skep.tar.${isXz ? 'xz' : 'gz'}`, version, machine }
    : undefined;
}
