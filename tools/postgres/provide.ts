import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A way to get PostgreSQL. */
export interface Source {
  readonly name: string;
  /** Writes `<destination>/<major>`. */
  readonly stage: (destination: string) => void;
}

/**
 * Creates `<root>/postgres` from the first source that works, unless it was created with the same `key`. A failure
 * leaves an existing directory unchanged.
 */
export function providePostgres(
  root: string,
  key: string,
  sources: readonly Source[],
  log: (line: string) => void,
): void {
  const target = join(root, 'postgres');
  const stamp = join(root, '.cache/postgres-key');
  if (existsSync(target) && existsSync(stamp) && readFileSync(stamp, 'utf8') === key) {
    return;
  }
  mkdirSync(join(root, '.cache'), { recursive: true });
  for (const { name, stage } of sources) {
    const scratch = mkdtempSync(join(root, '.cache/postgres-'));
    try {
      stage(join(scratch, 'new'));
      if (existsSync(target)) {
        renameSync(target, join(scratch, 'old'));
      }
      renameSync(join(scratch, 'new'), target);
      writeFileSync(stamp, key);
      log(`unpacked PostgreSQL from ${name}`);
      return;
    } catch (error: unknown) {
      log(`cannot get PostgreSQL from ${name}: ${(error as Error).message}`);
    } finally {
      rmSync(scratch, { recursive: true, force: true });
    }
  }
  throw new Error(
    'The history database needs PostgreSQL: check that "apt-get update" works, or install micromamba.',
  );
}
