/** Versions that are valid for dpkg, npm and file names. */
const VERSION = /^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.]+)?$/;

/** The commit that a package is built from. */
export interface Commit {
  /** Unix time in seconds. */
  readonly time: number;
  readonly id: string;
  /** The work tree has uncommitted changes. */
  readonly isChanged: boolean;
}

/**
 * Returns a version such as `0.1.0+20261220180500.5150bf4`. dpkg compares digits numerically, so a later commit gives a
 * newer package. A build with uncommitted changes is newer than its commit.
 */
export function packageVersion(version: string, { time, id, isChanged }: Commit): string {
  const digits = new Date(time * 1000).toISOString().replace(/\D/g, '').slice(0, 14);
  return `${version}+${digits}.${id.slice(0, 7)}${isChanged ? '.changed' : ''}`;
}

/** @throws Error that describes the valid format. */
export function checkVersion(version: string): string {
  if (!VERSION.test(version)) {
    throw new Error(`--version ${JSON.stringify(version)}: must be like 1.2.3, 1.2.3-rc.1 or 1.2.3+build`);
  }
  return version;
}

/** Converts a semver pre-release to a tilde, which dpkg sorts before the release. */
export function debianVersion(version: string): string {
  return version.replace(/^(\d+\.\d+\.\d+)-/, '$1~').replaceAll('-', '.');
}
