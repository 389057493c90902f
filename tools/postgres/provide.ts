import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

/** A way to get PostgreSQL. */
export interface Source {
  readonly name: string;
  /** Writes `<destination>/<major>`. */
  readonly stage: (destination: string) => void;
}

/**
 * Fills `<root>/postgres` from the first source that works, unless all sources were already offered for the same `key`.
 * Other major versions stay, because a manager needs them to read its data. A failure changes nothing.
 */
export function providePostgres(
  root: string,
  key: string,
  sources: readonly Source[],
  log: (line: string) => void,
): void {
  const target = join(root, 'postgres');
  const stamp = join(root, '.cache/postgres-key');
  const offered = sources.map(({ name }) => `${key} ${name}`);
  const earlier = existsSync(target) && existsSync(stamp) ? readFileSync(stamp, 'utf8').split('\n') : [];
  if (offered.every((line) => earlier.includes(line))) {
    return;
  }
  mkdirSync(join(root, '.cache'), { recursive: true });
  for (const { name, stage } of sources) {
    const scratch = mkdtempSync(join(root, '.cache/postgres-'));
    try {
      stage(join(scratch, 'new'));
      mkdirSync(target, { recursive: true });
      for (const major of readdirSync(join(scratch, 'new'))) {
        if (existsSync(join(target, major))) {
          renameSync(join(target, major), join(scratch, major));
        }
        renameSync(join(scratch, 'new', major), join(target, major));
      }
      writeFileSync(stamp, offered.join('\n'));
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
