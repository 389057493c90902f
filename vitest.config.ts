import { availableParallelism } from 'node:os';

import { defineConfig } from 'vitest/config';

import { endpointTable } from './apps/console/tools/endpoint-table.ts';

/** Test files that leak module or process state. Each runs in a separate process. */
const ISOLATED = [
  'agent/src/engine/container/logs/{log-limits,log-store,drivers/log-forwarder}.test.ts',
  'agent/src/network/{encryption/network-encryption,reconciler/{kernel-reconciler,nft-tables}}.test.ts',
  'apps/cli/src/commands/{findings,engine/image-push}.test.ts',
  'apps/cli/src/migrate/apply/apply.test.ts',
  'apps/console/logs/logs.worker.test.ts',
  'apps/console/ui/format/wall-time.test.ts',
  'apps/manager/src/startup-server.test.ts',
];

/** Test files that Node cannot load by itself: they need decorators, JSX, a bundler's module resolution or module mocks. */
const TRANSFORMED = [
  'agent/src/supervise/membership/certificate-renewer.test.ts',
  'apps/{manager,console}/**/*.test.{ts,tsx}',
  'apps/cli/src/{commands/volume/{volume,standbys},migrate/apply/lock}.test.ts',
];

/**
 * Each worker compiles the same code again, so a test tier, whose other jobs use the idle CPUs, starts few. Otherwise
 * there are at least 3, because some tests mostly wait.
 */
const WORKERS = ['test', 'full', 'soak'].includes(process.env['SKEP_TEST_TIER'] ?? '')
  ? Math.ceil(availableParallelism() / 2)
  : Math.max(3, availableParallelism() - 1);

const IGNORED = ['**/node_modules/**', '**/dist/**', '**/out/**', '**/.next/**'];

/**
 * Unit and property tests. Tests that run complete managers or simulations, or that need root and the kernel, are
 * `*.itest.ts` (vitest.itest.config.ts).
 */
export default defineConfig({
  test: {
    testTimeout: 30_000,
    hookTimeout: 30_000,
    // A busy machine can pause a worker for longer than the default of 1 s.
    expect: { poll: { timeout: 10_000 } },
    fsModuleCache: true,
    // The console's build inlines this value.
    env: { CONSOLE_ENDPOINTS: endpointTable() },
    globalSetup: 'libs/kernel/src/testing/isolate-environment.ts',
    setupFiles: ['tools/seed-properties.ts'],
    maxWorkers: WORKERS,
    // Files share a worker's module cache, because most run faster than their imports load.
    isolate: false,
    projects: [
      {
        extends: true,
        test: {
          name: 'native',
          // Node's own module loader uses a fifth less CPU time.
          experimental: { viteModuleRunner: false, nodeLoader: false },
          include: ['{libs,agent,apps,docker-dev,packaging,tools,tests}/**/*.test.ts'],
          exclude: [...IGNORED, ...TRANSFORMED, ...ISOLATED],
        },
      },
      {
        extends: true,
        test: {
          name: 'transformed',
          // Node loads the libraries, from the compile cache that all jobs share.
          server: { deps: { external: [new RegExp(`^${RegExp.escape(import.meta.dirname)}/libs/`)] } },
          include: TRANSFORMED,
          exclude: [...IGNORED, ...ISOLATED],
        },
      },
      { extends: true, test: { name: 'alone', isolate: true, include: ISOLATED, exclude: IGNORED } },
    ],
  },
});
