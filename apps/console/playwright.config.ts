import { defineConfig } from '@playwright/test';

import { testSize } from '@skep/kernel/testing';

/** Tests the built console (`npm run build`) in Debian's headless Chromium against an in-memory manager. */
export default defineConfig({
  testDir: 'test/browser',
  testMatch: '*.spec.ts',
  globalSetup: '../../libs/kernel/src/testing/isolate-environment.ts',
  fullyParallel: true,
  workers: 2,
  retries: 0,
  // Node runs TypeScript itself. Playwright would send every imported file through Babel first.
  build: { external: ['**/*.ts'] },
  // Generous, because the suite shares its machine with other jobs.
  timeout: 240_000,
  expect: { timeout: 20_000 },
  reporter: [['list']],
  use: {
    browserName: 'chromium',
    launchOptions: {
      executablePath: '/usr/bin/chromium-headless-shell',
      args: [
        '--no-sandbox',
        '--disable-gpu',
        // All pages of a context share one renderer process, which keeps the compiled scripts from test to test.
        '--disable-site-isolation-trials',
        '--renderer-process-limit=1',
        // Pages are too short-lived to profit from the optimizing compiler.
        '--js-flags=--no-flush-bytecode,--no-turbofan,--single-threaded-gc,--min-semi-space-size=32',
      ],
    },
    actionTimeout: 60_000,
    viewport: { width: 1440, height: 900 },
    // Without a GPU, the CPU draws every frame of an animation. phone.spec.ts turns them on.
    contextOptions: { reducedMotion: testSize({ gate: 'reduce', soak: 'no-preference' } as const) },
    // Tracing costs more than the tests do. Pass `--trace=on` to record one.
    screenshot: 'only-on-failure',
  },
});
