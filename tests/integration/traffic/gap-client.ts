import { createInterface } from 'node:readline';

import { requestDomain } from './web-request.ts';

/**
 * Runs in the client's namespace, and requests the domain from one address on new connections. For each line of input, it
 * waits for the next success, and prints the longest time between two successes since the previous line.
 */
const [address = ''] = process.argv.slice(2);
const INTERVAL_MS = 50;
const TIMEOUT_MS = 5000;

let lastSuccessMs: number | undefined;
let result = { gapMs: 0, failures: 0 };
let isRequested = false;

setInterval(() => {
  requestDomain(address, false, TIMEOUT_MS).then(
    () => {
      const nowMs = performance.now();
      result.gapMs = Math.max(result.gapMs, Math.round(nowMs - (lastSuccessMs ?? nowMs)));
      lastSuccessMs = nowMs;
      if (isRequested) {
        process.stdout.write(`${JSON.stringify(result)}\n`);
        result = { gapMs: 0, failures: 0 };
        isRequested = false;
      }
    },
    () => (result.failures += 1),
  );
}, INTERVAL_MS);

createInterface({ input: process.stdin })
  .on('line', () => (isRequested = true))
  .on('close', () => process.exit());
