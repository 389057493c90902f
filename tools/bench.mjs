// npm run bench -- <name>: runs a benchmark. Benchmarks print measurements; they are not tests.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { parseCommandLine } from './bench/command-line.mjs';
import { CHILD_ENV, NODE, ROOT } from './prepare.mjs';

const { help, error, entry, values } = parseCommandLine(process.argv.slice(2));
if (help !== undefined) {
  process.stdout.write(`${help}\n`);
} else if (error !== undefined) {
  process.stderr.write(`${error}\n`);
  process.exitCode = 2;
} else if (!existsSync(NODE)) {
  process.stderr.write('bench: npm packages are not installed; run npm ci\n');
  process.exitCode = 1;
} else {
  const argv = ['--expose-gc', '--disable-warning=ExperimentalWarning', join(ROOT, entry)];
  const env = { ...CHILD_ENV, SKEP_BENCH_OPTIONS: JSON.stringify(values) };
  const child = spawn(NODE, argv, { cwd: ROOT, env, stdio: 'inherit' });
  // Ctrl-C in a terminal also reaches the child, which may have to clean up.
  process.on('SIGINT', () => undefined);
  process.on('SIGTERM', () => child.kill());
  process.exitCode = await new Promise((resolve) => child.on('close', (code) => resolve(code ?? 1)));
}
