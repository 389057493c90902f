import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

const FETCH_PROGRAM = join(import.meta.dirname, '../../../../tools/fetch-program.ts');

/** Returns the path of a program from conda-forge, after downloading it if necessary. */
export function fetchProgram(name: 'gitea' | 'rclone' | 'sops' | 'vault'): string {
  return execFileSync(process.execPath, [FETCH_PROGRAM, name], { encoding: 'utf8' }).trim();
}
