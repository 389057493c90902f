import { defineConfig } from '@playwright/test';

/** Browser tests against the real console of a real lab swarm. e2e/run.ts brings the lab up and runs this inside its client namespace. */
export default defineConfig({
  testDir: './e2e',
  testMatch: '**/*.spec.ts',
  fullyParallel: false,
  workers: 1,
  retries: 0,
  // Node runs TypeScript itself. Playwright would send every imported file through Babel first.
  build: { external: ['**/*.ts'] },
  // Longer than the waits of any test together: the suite shares its machine with other jobs.
  timeout: 240_000,
  expect: { timeout: 15_000 },
  outputDir: `../test-results/browser-${process.env['SKEP_LAB'] ?? 'e2e'}`,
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
