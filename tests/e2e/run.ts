import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { isolateEnvironment } from '@skep/kernel/testing';
import { Lab, REGISTRY, pushSample } from '@skep/lab';

/**
 * `npm run e2e` starts a lab swarm and runs Playwright in the lab's client namespace. Arguments go to `playwright
 * test`. SKEP_E2E_KEEP=1 keeps the lab for debugging.
 */
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const LAB = process.env['SKEP_LAB'] ?? 'e2e';

// The daemons start before Playwright's global setup.
process.once('exit', isolateEnvironment());

const filters = process.argv.slice(2).filter((word) => !word.startsWith('-'));
const lab = await Lab.up(
  {
    hosts: 4,
    managers: 3,
    spares: 1,
    isBare: false,
    isWithoutAdmin: true,
    hasClocks: filters.length === 0 || filters.some((filter) => filter.includes('health')),
    onProgress: (line) => process.stderr.write(`  ${line}\n`),
  },
  LAB,
);
try {
  await pushSample(lab.paths, 'web', [`${REGISTRY}/skep/web:latest`, `${REGISTRY}/skep/web:2`]);
  const argv = lab.client([
    'playwright',
    'test',
    '--config',
    'tests/playwright.config.ts',
    ...process.argv.slice(2),
  ]);
  const [program = '', ...args] = argv;
  const child = spawn(program, args, { cwd: ROOT, stdio: 'inherit', env: { ...process.env, SKEP_LAB: LAB } });
  process.exitCode = await new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? 1)));
} finally {
  if (process.env['SKEP_E2E_KEEP'] === '1') {
    lab.detach();
  } else {
    await lab.down({ keepLogs: process.exitCode !== 0 });
  }
}
