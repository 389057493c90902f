import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';

import { expect, test } from 'vitest';

/** Evaluating one of these starts the program. */
const MAIN = /^(agent|apps\/\w+)\/src\/(main|start)\.ts$|^agent\/src\/program\.ts$/;

// A program loads most chunks late or never, and esbuild does not preserve the order of evaluation across chunks.
test.each(['agent', 'apps/manager', 'apps/cli'])(
  'each chunk of %s loads on its own',
  async (folder) => {
    const dist = new URL(`../../${folder}/dist/`, import.meta.url);
    const sources = JSON.parse(readFileSync(new URL('sources.json', dist), 'utf8')) as Record<
      string,
      string[]
    >;
    const urls = Object.entries(sources)
      .filter(
        ([name, files]) =>
          /^(?!chunk-).+-[A-Z\d]{8}\.mjs$/.test(name) && !files.some((path) => MAIN.test(path)),
      )
      .map(([name]) => new URL(name, dist).href);
    expect(urls.length).toBeGreaterThan(1);
    // As in the manager's start.ts.
    const preload = folder === 'apps/manager' ? "await import('reflect-metadata');" : '';
    for (const url of urls) {
      const script = `${preload} await import(${JSON.stringify(url)})`;
      await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], { cwd: dist });
    }
  },
  300_000,
);
