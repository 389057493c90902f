import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';

import { exportStack, parseTemplate, withoutSecrets } from '@skep/compose';
import { assert, errorMessage } from '@skep/kernel';

import type { ComposeResponse, ComposeJob } from './compose-job.ts';
import { parseCompose, tryEditCompose } from './parse-compose.ts';
import { parseVariables } from './parse-variables.ts';

/*
 * The worker thread that parses Compose files. A large file takes seconds, which must not block the manager's event
 * loop.
 */

/** A third of the main thread's CPU share, also after swarmd has raised that thread's priority. */
const NICENESS = 5 + Math.min(0, getPriority(process.pid));

const port = parentPort;
assert(port !== null, 'compose-worker must run as a worker thread');

// On Linux this sets the priority of the calling thread only. A process with a lower priority may not raise it.
setPriority(Math.max(NICENESS, getPriority()));

port.on('message', (job: ComposeJob) => {
  port.postMessage(runJob(job));
});

port.postMessage({ kind: 'ready' } satisfies ComposeResponse);

function runJob(job: ComposeJob): ComposeResponse {
  try {
    switch (job.kind) {
      case 'read':
        return { kind: 'read', reading: parseCompose(job.text, job.kept) };
      case 'variables':
        return { kind: 'variables', result: parseVariables(job.text) };
      case 'clean':
        return { kind: 'clean', stored: withoutSecrets(job.source, job.variables) };
      case 'template':
        return { kind: 'template', result: parseTemplate(job.name, job.source) };
      case 'edit':
        return { kind: 'edit', edited: tryEditCompose(job.edit) };
      case 'export':
        return { kind: 'export', source: exportStack(job.stack) };
    }
  } catch (error: unknown) {
    return { kind: 'failed', reason: errorMessage(error) };
  }
}
