import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { build } from 'esbuild';

import type * as Parts from './manager.ts';
import type { FakeManager, FakeManagerOptions } from './manager.ts';

export type { FakeManager };

const ROOT = join(import.meta.dirname, '../../../..');
/** Inside node_modules, because Playwright transpiles all other modules that it loads. */
const OUT = join(ROOT, 'node_modules/.cache/fake-manager');

/**
 * Bundles the manager, because neither Node nor Playwright can load its decorators. Third-party packages stay external.
 */
async function bundle(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: {
      manager: join(import.meta.dirname, 'manager.ts'),
      'compose-worker': join(ROOT, 'libs/controlplane/src/features/stacks/compose-worker.ts'),
    },
    outdir: OUT,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    write: false,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    sourcemap: 'inline',
    keepNames: true,
    plugins: [
      {
        name: 'packages-from-elsewhere',
        setup: ({ onResolve }) => {
          onResolve({ filter: /^[^./]/ }, ({ path, kind }) =>
            kind === 'entry-point' || path.startsWith('@skep/') ? undefined : { path, external: true },
          );
        },
      },
    ],
  });
  mkdirSync(OUT, { recursive: true });
  for (const { path, contents } of outputFiles) {
    // Write atomically, because another process may be reading or writing the same file.
    const temporary = join(OUT, `${String(process.pid)}-${basename(path)}`);
    writeFileSync(temporary, contents);
    renameSync(temporary, path);
  }
  return pathToFileURL(join(OUT, 'manager.mjs')).href;
}

let managerModule: Promise<typeof Parts> | undefined;

/** Starts a manager with an in-memory cluster on loopback. */
export async function startFakeManager(options: FakeManagerOptions): Promise<FakeManager> {
  managerModule ??= bundle().then((url) => import(url) as Promise<typeof Parts>);
  return (await managerModule).FakeManager.start(options);
}
