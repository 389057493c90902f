import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, test } from 'vitest';

const LOCK_MODULE = new URL('lock.ts', import.meta.url).href;

test('serializes commands and releases the lock when its holder is killed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-lock-'));
  const notes = join(folder, 'notes');
  const command = (name: string): Promise<unknown> =>
    promisify(execFile)(process.execPath, [
      '--disable-warning=ExperimentalWarning',
      '--input-type=module',
      '--eval',
      `import { appendFileSync } from 'node:fs';
       import { acquireLock } from '${LOCK_MODULE}';
       await acquireLock('${folder}');
       appendFileSync('${notes}', '${name} begins ');
       await new Promise((resolve) => setTimeout(resolve, 200));
       appendFileSync('${notes}', '${name} ends ');
       process.kill(process.pid, 'SIGKILL');`,
    ]).catch(() => undefined);
  try {
    await Promise.all(['a', 'b', 'c'].map(command));
    expect(readFileSync(notes, 'utf8')).toMatch(/^(?:(.) begins \1 ends ){3}$/);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, 30_000);
