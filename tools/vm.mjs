// npm run vm: installs the prerequisites, then runs docker-dev/vm on the pinned Node.
import { spawn } from 'node:child_process';
import { join } from 'node:path';

import { CHILD_ENV, NODE, ROOT, installPackages, reportSetupErrors } from './prepare.mjs';
import { checkMachine, installMissing } from './prerequisites.mjs';

const args = process.argv.slice(2);
const log = (line) => process.stderr.write(`${line}\n`);

await reportSetupErrors(async () => {
  await installPackages(log);
  if (!args.includes('--help') && !args.includes('--clean')) {
    checkMachine();
    installMissing('vm', log);
  }
  const argv = ['--disable-warning=ExperimentalWarning', join(ROOT, 'docker-dev/vm/main.ts'), ...args];
  const child = spawn(NODE, argv, { env: CHILD_ENV, stdio: 'inherit' });
  // Ctrl-C in a terminal also reaches the child, which handles it. SIGTERM must be forwarded.
  process.on('SIGINT', () => undefined);
  process.on('SIGTERM', () => child.kill('SIGTERM'));
  process.exitCode = await new Promise((resolve) => child.on('close', (code) => resolve(code ?? 1)));
});
