import { defineConfig } from '@playwright/test';

/**
 * Browser tests of the real console on a lab swarm. e2e/run.ts starts the lab and runs these tests in its client
 * namespace.
 */
export default defineConfig({
  testDir: './e2e',
  testMatch: '**/*.spec.ts',
  globalSetup: '../libs/kernel/src/testing/isolate-environment.ts',
  fullyParallel: false,
  workers: 1,
  retries: 0,
  // Node runs TypeScript itself. Playwright would send every imported file through Babel first.
  build: { external: ['**/*.ts'] },
  // Exceeds the sum of the waits in any test, because the suite shares its machine with other jobs.
  timeout: 240_000,
  expect: { timeout: 15_000 },
  outputDir: '../test-results/e2e',
  use: {
    ignoreHTTPSErrors: true,
    // Tracing costs more than the tests do. Pass `--trace=on` to record one.
    screenshot: 'only-on-failure',
    launchOptions: {
      executablePath: '/usr/bin/chromium-headless-shell',
      args: [
        '--no-sandbox',
        '--disable-gpu',
        '--disable-quic',
        '--js-flags=--no-flush-bytecode,--no-turbofan,--single-threaded-gc,--min-semi-space-size=32',
      ],
    },
  },
});
