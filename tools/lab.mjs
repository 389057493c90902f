// npm run lab: installs the prerequisites, then runs docker-dev/lab on the pinned Node.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { CHILD_ENV, NODE, ROOT, build, installPackages, prepare, reportSetupErrors } from './prepare.mjs';

const args = process.argv.slice(2);
const log = (line) => process.stderr.write(`${line}\n`);

await reportSetupErrors(async () => {
  if (args.includes('up')) {
    await prepare('lab', log);
  } else if (!existsSync(NODE)) {
    await installPackages(log);
    await build(log);
  }
  const child = spawn(
    NODE,
    ['--disable-warning=ExperimentalWarning', join(ROOT, 'docker-dev/lab/main.ts'), ...args],
    {
      env: CHILD_ENV,
      stdio: 'inherit',
    },
  );
  // Ctrl-C in a terminal also reaches the child, which handles it.
  process.on('SIGINT', () => undefined);
  process.exitCode = await new Promise((resolve) => child.on('close', (code) => resolve(code ?? 1)));
});
