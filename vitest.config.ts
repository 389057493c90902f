import { availableParallelism } from 'node:os';

import { defineConfig } from 'vitest/config';

import { endpointTable } from './apps/console/tools/endpoint-table.ts';

/** Test files that leak module or process state. Each runs in a separate process. */
const ISOLATED = [
  'agent/src/engine/container/logs/{log-limits,log-store,drivers/log-forwarder}.test.ts',
  'agent/src/network/{encryption/network-encryption,reconciler/kernel-reconciler}.test.ts',
  'apps/cli/src/commands/{why/why,engine/image-push}.test.ts',
  'apps/cli/src/migrate/apply/apply.test.ts',
  'apps/console/logs/logs.worker.test.ts',
  'apps/console/ui/format/wall-time.test.ts',
];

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
    // At least 3, because some tests mostly wait. On a 2-core machine the default would be a single worker.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    projects: [
      {
        extends: true,
        test: {
          // These files share a worker's module cache, because most run faster than their imports load.
          name: 'sharing',
          isolate: false,
          include: [
            'libs/**/*.test.ts',
            'agent/**/*.test.ts',
            'apps/**/*.test.{ts,tsx}',
            'docker-dev/**/*.test.ts',
            'packaging/**/*.test.ts',
            'tools/**/*.test.ts',
            'tests/**/*.test.ts',
          ],
          exclude: [...IGNORED, ...ISOLATED],
        },
      },
      { extends: true, test: { name: 'alone', include: ISOLATED, exclude: IGNORED } },
    ],
  },
});
