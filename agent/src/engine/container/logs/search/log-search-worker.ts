import { parentPort } from 'node:worker_threads';

import { LogMatcher } from '@skep/model/log-search';

import { CompiledQuery } from './block-scanner.ts';
import { LogBytes } from './log-bytes.ts';
import { scanStep, startOfScan } from './scan-step.ts';
import type { JobResponse, JobResults, SearchJob } from './search-jobs.ts';

/** A step yields to other searches after this time. */
const STEP_MS = 25;

let latest: { readonly key: string; readonly compiled: CompiledQuery } | undefined;

function run(job: SearchJob): JobResults[keyof JobResults] {
  if (job.kind === 'match') {
    const matcher = new LogMatcher(job.filter);
    return job.texts.map((text) => (matcher.matchesText(text) ? matcher.marksIn(text) : null));
  }
  const log = new LogBytes(job.files);
  if (job.kind === 'start') {
    return startOfScan(log, job.query);
  }
  const key = JSON.stringify(job.query);
  latest = latest?.key === key ? latest : { key, compiled: new CompiledQuery(job.query) };
  const endMs = performance.now() + STEP_MS;
  return scanStep(log, latest.compiled, { ...job, shouldYield: () => performance.now() >= endMs });
}

function respond(response: JobResponse): void {
  parentPort?.postMessage(response, []);
}

parentPort?.on('message', (job: SearchJob) => {
  try {
    respond({ result: run(job) });
  } catch (error: unknown) {
    respond({ error: error instanceof Error ? error.message : String(error) });
  }
});
respond('ready');
