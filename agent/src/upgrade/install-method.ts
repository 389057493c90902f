import type { UpgradeMethod, UpgradeReport } from '@skep/model';

/** The path of swarmd in the Debian package and the tarball. Other installations, such as npm, use other paths. */
const INSTALLED_PROGRAM = '/usr/lib/skep/agent/dist/swarmd.mjs';
/** The file lists that install.sh and dpkg write. */
const TARBALL_LIST = '/usr/lib/skep/installed-files';
const DPKG_LIST = '/var/lib/dpkg/info/skep.list';

/** Returns how this host installs upgrades, or undefined if it cannot. */
export function detectInstallMethod(
  { command, program }: { readonly command: string | undefined; readonly program: string },
  exists: (path: string) => boolean,
): UpgradeMethod | undefined {
  if (command !== undefined) {
    return 'command';
  }
  if (program !== INSTALLED_PROGRAM) {
    return undefined;
  }
  return exists(TARBALL_LIST) ? 'tar' : exists(DPKG_LIST) ? 'deb' : undefined;
}

export type Installation = NonNullable<UpgradeReport['installation']>;
