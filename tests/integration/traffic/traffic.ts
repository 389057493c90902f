import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { testSize } from '@skep/kernel/testing';
import { run, waitUntil, type Lab } from '@skep/lab';

import { WEB_DOMAIN } from './web-request.ts';

/** The results of one kind of request, over all hosts. */
export interface Tally {
  readonly succeeded: number;
  readonly silentMs: number;
  /** Counts by cause and host. */
  readonly failed: Readonly<Record<string, number>>;
}

export type Traffic = Readonly<Record<'http' | 'kept' | 'domain' | 'tcp' | 'udp', Tally>>;

const CLIENT = fileURLToPath(new URL('client.ts', import.meta.url));
const INTERVAL_MS = testSize({ gate: 50, soak: 10 });
/** Requests of each kind to each host after the work has ended. */
export const CLOSING_REQUESTS = testSize({ gate: 20, soak: 100 });

/**
 * Sends requests to the hosts from a client outside the cluster, and returns the results. The traffic starts before `work`
 * and continues for {@link CLOSING_REQUESTS} after it.
 */
export async function trafficDuring(
  lab: Lab,
  hosts: readonly string[],
  work: () => Promise<unknown> = () => Promise.resolve(),
): Promise<Traffic> {
  const addresses = hosts.map((name) => lab.host(name).paths.address).join();
  const node = [process.execPath, '--disable-warning=ExperimentalWarning'];
  const [program = '', ...args] = lab.client([
    ...[...node, CLIENT, addresses],
    ...[String(INTERVAL_MS), String(CLOSING_REQUESTS)],
  ]);
  const child = spawn(program, args, {
    stdio: ['pipe', 'pipe', 'inherit'],
    // Stripping the types takes most of the client's startup time.
    env: { NODE_COMPILE_CACHE: join(lab.paths.root, 'compile-cache'), ...process.env },
  });
  const closed = once(child, 'close');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  try {
    await lines.next();
    await work();
  } finally {
    child.stdin.end();
    await closed;
  }
  return JSON.parse(String((await lines.next()).value)) as Traffic;
}

/** Waits until each host forwards the published port and the domain. A host learns of a new service shortly after its tasks are running. */
export async function untilServed(lab: Lab, hosts: readonly string[]): Promise<void> {
  for (const name of hosts) {
    const { address } = lab.host(name).paths;
    const urls = [`http://${address}:8080/`, `https://${WEB_DOMAIN}/`];
    const request = lab.client([
      'curl',
      '-sfk',
      '--fail-early',
      '--noproxy',
      '*',
      '--resolve',
      `${WEB_DOMAIN}:443:${address}`,
      ...urls,
    ]);
    const isServed = async (): Promise<boolean> => (await run(request, { timeoutMs: 8_000 })).exitCode === 0;
    await waitUntil(`${name} serves port 8080 and the domain`, isServed, { timeoutMs: 60_000, everyMs: 200 });
  }
}
