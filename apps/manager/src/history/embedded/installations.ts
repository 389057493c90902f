import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { findMigrationsDir } from '../migrations/prisma-migrations.ts';

/** The programs of one major version of PostgreSQL. */
export interface Installation {
  readonly major: number;
  /** Contains `bin/postgres` and `bin/initdb`. */
  readonly directory: string;
}

export const OLDEST_MAJOR = 14;
/** Where Debian and Ubuntu install the programs. The host's databases and configuration are stored elsewhere. */
export const HOST_INSTALLATIONS = '/usr/lib/postgresql';

/** Returns Skep's own installations, then those of the host. The history runs on the first one. */
export function findInstallations(): Installation[] {
  const own = join(findMigrationsDir(import.meta.dirname), '../../postgres');
  return [own, HOST_INSTALLATIONS].flatMap(installationsIn);
}

/** Returns the supported installations in `<parent>/<major>`, newest first. */
export function installationsIn(parent: string): Installation[] {
  return (existsSync(parent) ? readdirSync(parent) : [])
    .filter((name) => /^\d+$/.test(name) && Number(name) >= OLDEST_MAJOR)
    .map((name) => ({ major: Number(name), directory: join(parent, name) }))
    .filter((each) => existsSync(programOf(each, 'postgres')) && existsSync(programOf(each, 'initdb')))
    .sort((a, b) => b.major - a.major);
}

export function programOf({ directory }: Installation, name: 'postgres' | 'initdb'): string {
  return join(directory, 'bin', name);
}
