import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';

import { causeOf } from '../integration/traffic/web-request.ts';

/**
 * Load generator. It sends orders to the addresses in its arguments in turn, at a constant rate and without retries, and
 * prints the results in the same order, as JSON lines. It numbers the orders, because an emptied database would reuse IDs.
 */
const ADDRESSES = process.argv.slice(2);
const INTERVAL_MS = 200;
const TIMEOUT_MS = 5_000;

/** Returns the cause of a failure. */
async function send(order: number): Promise<string | undefined> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const outgoing = request({
    host: ADDRESSES[order % ADDRESSES.length],
    method: 'POST',
    path: `/orders/${String(order)}`,
    headers: { host: 'shop.test' },
    // Traefik generates a self-signed certificate.
    rejectUnauthorized: false,
    agent: false,
    signal,
  });
  // An error after the headers also fails the reading of the body.
  outgoing.on('error', () => undefined);
  try {
    const [response] = (await once(outgoing.end(), 'response')) as [IncomingMessage];
    const [message = ''] = (await text(response)).split('\n');
    return response.statusCode === 200 ? undefined : `${String(response.statusCode)} ${message}`;
  } catch (error) {
    return signal.aborted ? 'timeout' : causeOf(error);
  }
}

let count = 0;
let printed: Promise<unknown> = Promise.resolve();
setInterval(() => {
  const [order, sentMs] = [count, Date.now()];
  count += 1;
  printed = Promise.all([send(order), printed]).then(([error]) =>
    process.stdout.write(`${JSON.stringify({ order, sentMs, error })}\n`),
  );
}, INTERVAL_MS);
process.stdin.resume().on('end', () => process.exit());
