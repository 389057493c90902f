import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Runs files in the order of SKEP_TEST_FILES, where `npm test` has set it: files that share a lab rely on that. */
class ListedOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const order = JSON.parse(process.env['SKEP_TEST_FILES'] ?? '[]') as string[];
    return (await super.sort(files)).toSorted(
      (a, b) => order.indexOf(a.moduleId) - order.indexOf(b.moduleId),
    );
  }
}

/** Tests against the real kernel, runtime, registry and database, one file at a time. Needs root. */
export default defineConfig({
  test: {
    include: [
      'libs/**/*.itest.ts',
      'agent/**/*.itest.ts',
      'apps/**/*.itest.ts',
      'docker-dev/**/*.itest.ts',
      'tests/**/*.itest.ts',
      'tools/**/*.itest.ts',
    ],
    exclude: ['**/node_modules/**', '**/dist/**'],
    globalSetup: 'libs/kernel/src/testing/isolate-environment.ts',
    // Each job is a separate process, and most of them import the same modules.
    fsModuleCache: true,
    fileParallelism: false,
    sequence: { sequencer: ListedOrder },
    testTimeout: 120_000,
    hookTimeout: 180_000,
    // The default of 1 s is less than a process takes to start on a busy machine.
    expect: { poll: { timeout: 30_000 } },
  },
});
