import { existsSync, readFileSync, rmSync } from 'node:fs';

import { runSync } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

export interface ServiceUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  /** The home directory of the account, if it exists. */
  readonly home?: string;
}

/**
 * Returns an unprivileged user, and creates it as a system user if needed (PostgreSQL requires an entry in
 * /etc/passwd). `purpose` is used in the error message.
 */
export function ensureServiceUser(name: string, purpose: string): ServiceUser {
  const existing = findUser(name);
  if (existing !== undefined) {
    return existing;
  }
  // useradd looks for the name before it locks the account files, so a concurrent call would assign new IDs.
  const lockFile = `/run/skep-useradd-${encodeURIComponent(name)}.lock`;
  const { error } = runSync('flock', [
    '--timeout=60',
    lockFile,
    'useradd',
    '--system',
    '--user-group',
    '--no-create-home',
    '--home-dir',
    '/nonexistent',
    '--shell',
    '/usr/sbin/nologin',
    name,
  ]);
  rmSync(lockFile, { force: true });
  // Several swarmds may start at once, so the user can exist even if useradd failed.
  const created = findUser(name);
  if (created !== undefined) {
    return created;
  }
  if (error !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `failed to create user ${name} ${purpose}: ${errorMessage(error)}`,
      { cause: error },
    );
  }
  throw new SwarmError('failed_precondition', `user ${name} was created, but is not in /etc/passwd`);
}

function findUser(name: string): ServiceUser | undefined {
  const line = readFileSync('/etc/passwd', 'utf8')
    .split('\n')
    .find((entry) => entry.startsWith(`${name}:`));
  const [, , uid, gid, , home = ''] = line?.split(':') ?? [];
  return uid === undefined || gid === undefined
    ? undefined
    : { name, uid: Number(uid), gid: Number(gid), ...(existsSync(home) ? { home } : {}) };
}
