import { cpSync, globSync } from 'node:fs';
import { join, resolve } from 'node:path';

import type { LabPaths } from './paths.ts';

const LOG_FILES = ['h*/swarmd.log', 'h*/data/log/*.log*', 'registry/registry.log'];
const DEFAULT_FOLDER = resolve(import.meta.dirname, '../../test-results/labs');

/** Returns the folder in which the test runner collects the logs of a job. It deletes them if the job passes. */
export function jobLogFolder(): string | undefined {
  return process.env['SKEP_TEST_LOGS'];
}

/** Returns the path of a new directory in `folder` for the logs of a lab. */
export function newLogFolder(labName: string, folder = jobLogFolder() ?? DEFAULT_FOLDER): string {
  return join(folder, `${new Date().toISOString().replaceAll(':', '')}-${labName}`);
}

/** Copies the logs of a lab's daemons to a new directory in `folder`, and prints its path. */
export function saveLogs(lab: LabPaths, folder?: string): void {
  const destination = newLogFolder(lab.name, folder);
  const files = globSync(LOG_FILES, { cwd: lab.root });
  for (const file of files) {
    cpSync(join(lab.root, file), join(destination, file.replace('/data/log/', '/')));
  }
  if (files.length > 0) {
    process.stderr.write(`Daemon logs: ${destination}\n`);
  }
}
