import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from 'vitest';

import type { Job } from './job.ts';
import { ROOT } from './repository.ts';
import { runJob, type JobContext } from './run-job.ts';
import { testJob } from './testing/test-job.ts';

/** Below the project, where the planted tests can import vitest. */
const folder = mkdtempSync(join(ROOT, 'node_modules/.planted-'));
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

async function run(job: Job, files: Record<string, string> = {}, context: Partial<JobContext> = {}) {
  const root = join(folder, job.id);
  mkdirSync(root);
  writeFileSync(join(root, 'vitest.config.mjs'), 'export default { test: { fileParallelism: false } };\n');
  const imports = `import { existsSync, writeFileSync } from 'node:fs';
    import { afterAll, beforeAll, describe, expect, test } from 'vitest';
    const mark = import.meta.filename + '.mark';
    const crash = () => { writeFileSync(mark, ''); process.kill(process.pid, 'SIGKILL'); return new Promise(() => {}); };
    const settle = () => new Promise((resolve) => setTimeout(resolve, 300));\n`;
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(root, name), imports + text);
  }
  const { PATH = '', NODE_COMPILE_CACHE } = process.env;
  const { outcome } = await runJob(job, {
    root,
    outputFolder: root,
    env: { PATH: `${join(ROOT, 'node_modules/.bin')}:${PATH}`, NODE_COMPILE_CACHE, NO_COLOR: '1' },
    isVerbose: false,
    timeoutMs: 120_000,
    signal: new AbortController().signal,
    ...context,
  });
  return {
    ...outcome,
    failures: Object.fromEntries(outcome.failures.map(({ name, message }) => [name, message])),
  };
}

describe('a vitest job', { timeout: 120_000 }, () => {
  const vitest = (id: string, files: Record<string, string>, more: readonly string[] = []) =>
    run(testJob(id, { files: [...Object.keys(files), ...more] }), files);

  test('reports every kind of failure and every skip, and retries nothing', async () => {
    const files = {
      'a.test.mjs': `
        let tries = 0;
        test('passes', async () => { setTimeout(() => { throw new Error('stray'); }); await settle(); });
        test('differs', () => expect('actual').toBe('wanted'));
        test('would pass a second time', () => expect((tries += 1)).toBe(2));
        test.skipIf(true)('is skipped', () => {});
        test.todo('is planned');
        describe('cleanup', () => { afterAll(() => { throw new Error('leftovers'); }); test('passes', () => {}); });`,
      'b.test.mjs': `throw new Error('cannot load');`,
    };
    const outcome = await vitest('failing', files, ['missing.test.mjs']);
    expect(outcome).toMatchObject({ passed: 2, reruns: [] });
    expect(outcome.skipped.map(({ name }) => name)).toEqual(['is skipped', 'is planned']);
    expect(outcome.failures).toEqual({
      'a.test.mjs > differs': expect.stringMatching(/Expected: "wanted"\nReceived: "actual"\n+ +at /),
      'a.test.mjs > would pass a second time': expect.stringContaining('expected 1 to be 2'),
      'a.test.mjs': expect.stringContaining('leftovers'),
      'b.test.mjs': expect.stringContaining('cannot load'),
      'missing.test.mjs': 'the file did not run',
      'failing > unhandled error': expect.stringContaining('stray'),
    });
  });

  test('reruns a file whose process crashed, once, and not if a test had failed before', async () => {
    const outcome = await vitest('crashing', {
      'once.test.mjs': `test('first', settle); test('second', () => existsSync(mark) || crash());`,
      'early.test.mjs': `if (!existsSync(mark)) await crash(); test('only', () => {});`,
      'always.test.mjs': `test('only', crash);`,
      'failed.test.mjs': `
        test('fails once', () => expect(existsSync(mark)).toBe(true));
        test('crashes once', async () => existsSync(mark) || (await settle(), crash()));`,
    });
    expect(outcome.reruns.toSorted()).toEqual(['always.test.mjs', 'early.test.mjs', 'once.test.mjs']);
    expect(outcome.passed).toBe(3);
    expect(Object.keys(outcome.failures).toSorted()).toEqual([
      'always.test.mjs',
      'failed.test.mjs',
      'failed.test.mjs > fails once',
    ]);
  });
});

describe('a command', () => {
  const shell = (id: string, script: string, kind: 'command' | 'counting' = 'command') =>
    testJob(id, { runner: { kind, argv: ['sh', '-c', script] } });

  test('counts as one test, and fails with its exit code and output', async () => {
    expect(await run(shell('good', 'true'))).toMatchObject({ passed: 1, failures: {} });
    const bad = await run(shell('bad', 'echo broken >&2; exit 3'));
    expect([bad.passed, bad.failures]).toEqual([0, { bad: 'exit code 3\nbroken\n' }]);
  });

  test('that prints counts passes only if its exit code agrees', async () => {
    const counts = 'echo "4 passed, 0 failed, 1 skipped"';
    const agrees = await run(shell('agrees', counts, 'counting'));
    expect([agrees.passed, agrees.skipped.length, agrees.failures]).toEqual([4, 1, {}]);
    expect((await run(shell('denies', `${counts}; exit 1`, 'counting'))).failures).toHaveProperty('denies');
    expect((await run(shell('silent', 'true', 'counting'))).failures).toHaveProperty('silent');
    const none = shell('none', 'echo "0 passed, 0 failed, 0 skipped"', 'counting');
    expect((await run(none)).failures['none']).toContain('no test was reported');
  });

  test.each([0, 1])(
    'with exit code %i leaves no daemon or file, and keeps daemon logs only if it failed',
    async (code) => {
      const id = `leaves-${code}`;
      const script = `mkdir "$SKEP_TEST_LOGS"; mktemp > file; setsid sleep 1000 & echo $! > daemon; exit ${code}`;
      await run(shell(id, script));
      const read = (name: string) => readFileSync(join(folder, id, name), 'utf8').trim();
      expect([existsSync(read('file')), isRunning(`/proc/${read('daemon')}/stat`)]).toEqual([false, false]);
      expect(existsSync(join(folder, id, `${id}.daemons`))).toBe(code === 1);
    },
  );

  test('that hangs is stopped with its children, and fails', async () => {
    const job = shell('hangs', `sh -c 'echo $$ > child; exec sleep 1000'; exit 0`);
    const outcome = await run(job, {}, { timeoutMs: 2000 });
    expect(outcome.failures['hangs']).toContain('timed out after 2 s');
    const stat = `/proc/${readFileSync(join(folder, 'hangs/child'), 'utf8').trim()}/stat`;
    await expect.poll(() => isRunning(stat), { timeout: 10_000 }).toBe(false);
  });
});

function isRunning(statFile: string): boolean {
  try {
    return !readFileSync(statFile, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}
