import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { build, type Plugin } from 'esbuild';

import type * as Parts from './manager.ts';
import type { FakeManager, FakeManagerOptions } from './manager.ts';

export type { FakeManager };

const ROOT = join(import.meta.dirname, '../../../..');
/** Among the packages, because the browser tests translate all other modules that they load. */
const OUT = join(ROOT, 'node_modules/.cache/fake-manager');

/** Leaves npm packages out of a bundle. */
const EXTERNAL_PACKAGES: Plugin = {
  name: 'external-packages',
  setup: ({ onResolve }) => {
    onResolve({ filter: /^[^./]/ }, ({ path, kind }) =>
      kind === 'entry-point' || path.startsWith('@skep/') ? undefined : { path, external: true },
    );
  },
};

/** Bundles the manager, whose sources have decorators that Node cannot run. */
async function bundle(): Promise<string> {
  const common = {
    outdir: OUT,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    write: false,
    platform: 'node',
    target: 'node24',
    format: 'esm',
  } as const;
  const builds = await Promise.all([
    build({
      ...common,
      entryPoints: [join(import.meta.dirname, 'manager.ts')],
      sourcemap: 'inline',
      keepNames: true,
      plugins: [EXTERNAL_PACKAGES],
    }),
    // Every test starts this worker again. With its packages in one file it loads in half the time.
    build({
      ...common,
      entryPoints: [join(ROOT, 'apps/manager/src/stacks/compose-worker.ts')],
      banner: {
        js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
      },
    }),
  ]);
  mkdirSync(OUT, { recursive: true });
  for (const { path, contents } of builds.flatMap(({ outputFiles }) => outputFiles)) {
    // Another process may be reading the file, or writing the same.
    const draft = join(OUT, `${String(process.pid)}-${basename(path)}`);
    writeFileSync(draft, contents);
    renameSync(draft, path);
  }
  return pathToFileURL(join(OUT, 'manager.mjs')).href;
}

let parts: Promise<typeof Parts> | undefined;

/** Starts a manager on loopback whose cluster exists only in memory. */
export async function startFakeManager(options: FakeManagerOptions): Promise<FakeManager> {
  parts ??= bundle().then((url) => import(url) as Promise<typeof Parts>);
  return (await parts).FakeManager.start(options);
}
