// PostgreSQL in containers. They run the host's Debian package from read-only mounts, because building an image of it
// would take longer than a test.
import { existsSync, readdirSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

const VERSIONS = '/usr/lib/postgresql';

/** The directories that a container must mount at the same paths. */
export const HOST_PROGRAM_PATHS = ['/usr', '/lib', '/lib64'].filter((path) => existsSync(path));

export function postgresBinaries(): string {
  const [newest] = existsSync(VERSIONS) ? readdirSync(VERSIONS).sort((a, b) => Number(b) - Number(a)) : [];
  if (newest === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'PostgreSQL is missing; install the Debian package postgresql',
    );
  }
  return `${VERSIONS}/${newest}/bin`;
}

/** Wraps `script` so that it runs as the owner of `/data`. */
export function asPostgres(script: string): string {
  return [
    `export PATH=$PATH:${postgresBinaries()} LC_ALL=C`,
    'echo postgres:x:70:70::/data:/bin/sh >>/etc/passwd',
    'chown 70:70 /data && chmod 700 /data',
    `exec /usr/bin/setpriv --reuid=70 --regid=70 --clear-groups /bin/sh -ec '${script}'`,
  ].join('\n');
}
