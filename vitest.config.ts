import { availableParallelism } from 'node:os';

import { defineConfig } from 'vitest/config';

import { endpointTable } from './apps/console/tools/endpoint-table.ts';

/** Test files that leave something behind in the modules they load, or in the process: each gets a process of its own. */
const ALONE = [
  'apps/cli/src/commands/{why/why,engine/image-push}.test.ts',
  'apps/console/ui/format/wall-time.test.ts',
];

const NOT_OURS = ['**/node_modules/**', '**/dist/**', '**/out/**', '**/.next/**'];

/**
 * Unit and property tests. Whole managers, whole simulations, and what needs root and the kernel are `*.itest.ts`
 * (vitest.itest.config.ts).
 */
export default defineConfig({
  test: {
    testTimeout: 30_000,
    hookTimeout: 30_000,
    fsModuleCache: true,
    // The console's build inlines this value.
    env: { CONSOLE_ENDPOINTS: endpointTable() },
    setupFiles: ['tools/seed-properties.ts'],
    // One more than the smallest machine has cores: some tests wait. The default there would be a single worker.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    projects: [
      {
        extends: true,
        test: {
          // They share what a worker has loaded: most of them take less time than loading it.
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
          exclude: [...NOT_OURS, ...ALONE],
        },
      },
      { extends: true, test: { name: 'alone', include: ALONE, exclude: NOT_OURS } },
    ],
  },
});
