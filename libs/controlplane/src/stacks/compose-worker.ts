import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';

import { exportStack, withoutSecrets } from '@skep/compose';
import { assert, errorMessage } from '@skep/kernel';

import { readCompose } from './parse-compose.ts';
import type { ComposeAnswer, ComposeJob } from './compose-job.ts';

/*
 * A worker thread that reads compose texts. A large one takes seconds, in which the manager has to answer its agents
 * and everybody else.
 */

const NICENESS = 5;

const port = parentPort;
assert(port !== null, 'compose-worker must run as a worker thread');

// On Linux this is the priority of the calling thread alone. A manager that has less already may not take more.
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
