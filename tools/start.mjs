// npm start: sets up a bare Debian host and runs a single-node cluster with the sample stack in the foreground. Ctrl-C
// removes it.
import { spawn } from 'node:child_process';
import { join } from 'node:path';

import { CHILD_ENV, NODE, ROOT, prepare, reportSetupErrors, runQuietly } from './prepare.mjs';

const log = (line) => process.stdout.write(`  ${line}\n`);

/** Returns the Node of the packages, or else the one that npm has installed. */
async function chooseNode() {
  try {
    const output = await runQuietly([NODE, join(ROOT, 'tools/conda/provide-node.ts')], {
      what: 'the download',
    });
    return output.trim().split('\n').at(-1);
  } catch (error) {
    log(
      `using a third-party build of Node instead of conda-forge's, because ${error.message.replaceAll('\n', ' ')}`,
    );
    return NODE;
  }
}

await reportSetupErrors(async () => {
  process.stdout.write('Skep\n');
  await prepare('runtime', log);
  const argv = [
    '--disable-warning=ExperimentalWarning',
    join(ROOT, 'docker-dev/start/main.ts'),
    ...process.argv.slice(2),
  ];
  const child = spawn(await chooseNode(), argv, { env: CHILD_ENV, stdio: 'inherit' });
  // Ctrl-C in a terminal also reaches the child. SIGTERM must be forwarded.
  process.on('SIGINT', () => undefined);
  process.on('SIGTERM', () => child.kill('SIGTERM'));
  process.exitCode = await new Promise((resolve) => child.on('close', (code) => resolve(code ?? 1)));
});
