import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';

import { exportStack, withoutSecrets } from '@skep/compose';
import { assert, errorMessage } from '@skep/kernel';

import { readCompose } from './parse-compose.ts';
import type { ComposeAnswer, ComposeJob } from './compose-job.ts';

/*
 * The worker thread that parses Compose files. A large file takes seconds, which must not block the manager's event
 * loop.
 */

const NICENESS = 5;

const port = parentPort;
assert(port !== null, 'compose-worker must run as a worker thread');

// On Linux this sets the priority of the calling thread only. A process with a lower priority may not raise it.
setPriority(Math.max(NICENESS, getPriority()));

port.on('message', (job: ComposeJob) => {
  port.postMessage(answer(job));
});

port.postMessage({ kind: 'ready' } satisfies ComposeAnswer);

function answer(job: ComposeJob): ComposeAnswer {
  try {
    switch (job.kind) {
      case 'read':
        return { kind: 'read', reading: readCompose(job.text, job.kept) };
      case 'clean':
        return { kind: 'clean', stored: withoutSecrets(job.source, job.variables) };
      case 'export':
        return { kind: 'export', source: exportStack(job.stack) };
    }
  } catch (error: unknown) {
    return { kind: 'failed', reason: errorMessage(error) };
  }
}
