// npm start: sets up a bare Debian host and runs a single-node cluster with the sample stack in the foreground. Ctrl-C
// removes it.
import { spawn } from 'node:child_process';
import { join } from 'node:path';

import { CHILD_ENV, NODE, ROOT, prepare, reportSetupErrors } from './prepare.mjs';

const log = (line) => process.stdout.write(`  ${line}\n`);

await reportSetupErrors(async () => {
  process.stdout.write('Skep\n');
  await prepare('runtime', log);
  const argv = [
    '--disable-warning=ExperimentalWarning',
    join(ROOT, 'docker-dev/start/main.ts'),
    ...process.argv.slice(2),
  ];
  const child = spawn(NODE, argv, { env: CHILD_ENV, stdio: 'inherit' });
  // Ctrl-C in a terminal also reaches the child. SIGTERM must be forwarded.
  process.on('SIGINT', () => undefined);
  process.on('SIGTERM', () => child.kill('SIGTERM'));
  process.exitCode = await new Promise((resolve) => child.on('close', (code) => resolve(code ?? 1)));
});
