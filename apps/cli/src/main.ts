import { allowSlowAddresses } from '@skep/io/address-selection';

import { runCommandLine } from './command-line.ts';

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') {
    throw error;
  }
  process.exit(); // The reader closed the pipe, as in `swarm service ls | head -1`.
});

/** A command that awaits something that can no longer happen must not look like a success. */
function failUnfinished(): void {
  process.stderr.write('swarm: internal error: the command ended before it was complete\n');
  process.exitCode = 1;
}

allowSlowAddresses();
process.once('beforeExit', failUnfinished);
// The bundle has no top-level await.
void runCommandLine(process.argv.slice(2)).then((code) => {
  process.off('beforeExit', failUnfinished);
  process.exitCode = code;
});
