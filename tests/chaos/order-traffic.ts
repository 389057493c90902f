import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';

import type { Lab } from '@skep/lab';

import type { OrderResult } from './verdict.ts';

const CLIENT = fileURLToPath(new URL('client.ts', import.meta.url));
/** Several for each host. */
const RECENT_REQUESTS = 15;
/** A step lasts while a request is pending for this long, so that its timeout is not blamed on the next step. */
const OVERDUE_MS = 2_000;

/** Runs client.ts in the lab's client namespace, and collects its results. */
export class OrderTraffic {
  readonly #input: Writable;
  readonly #results: OrderResult[] = [];

  constructor(lab: Lab) {
    const addresses = lab.hosts.map(({ paths }) => paths.address);
    const [program = '', ...args] = lab.client([process.execPath, CLIENT, ...addresses]);
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#input = child.stdin;
    createInterface({ input: child.stdout }).on('line', (line) =>
      this.#results.push(JSON.parse(line) as OrderResult),
    );
  }

  /** Returns the reasons why the shop does not count as available yet. */
  problems(): string[] {
    const recent = this.#results.slice(-RECENT_REQUESTS);
    const errors = recent.flatMap(({ error }) => (error === undefined ? [] : `a request failed: ${error}`));
    const isPending =
      recent.length < RECENT_REQUESTS || Date.now() - (recent.at(-1)?.sentMs ?? 0) > OVERDUE_MS;
    return [...new Set(errors), ...(isPending ? ['requests are pending'] : [])];
  }

  /** Returns the results since the last call. */
  takeResults(): OrderResult[] {
    return this.#results.splice(0);
  }

  stop(): void {
    this.#input.end();
  }
}
