import { Agent } from 'node:http';

import { requestWeb, causeOf } from '../integration/traffic/web-request.ts';

/**
 * Open-loop load generator: sends requests to the hosts round-robin at a fixed rate, regardless of latency. Every tenth
 * request uses a new connection, and the others use keep-alive connections. When its input ends, it prints the request
 * and response counts, the failures by cause and the maximum latency.
 */
const [hosts = '', perSecond = ''] = process.argv.slice(2);
const addresses = hosts.split(',');
const TIMEOUT_MS = 30_000;
const keepAliveAgent = new Agent({ keepAlive: true, maxSockets: 2 });

const failed: Record<string, number> = {};
let [sent, succeeded, slowestMs] = [0, 0, 0];
let isInputClosed = false;

async function send(host: string, agent: Agent | false): Promise<void> {
  const startedMs = performance.now();
  try {
    // The server does not log requests for /healthz. Storing a line for each request would saturate an emulated CPU.
    await requestWeb(host, agent, TIMEOUT_MS, agent === false ? '/' : '/healthz');
    succeeded += 1;
  } catch (error) {
    const cause = `${causeOf(error)} by ${host}`;
    failed[cause] = (failed[cause] ?? 0) + 1;
  }
  slowestMs = Math.max(slowestMs, Math.round(performance.now() - startedMs));
  finish();
}

const startMs = performance.now();
// Catches up on the requests that a stall delayed.
const timer = setInterval(() => {
  while (sent < ((performance.now() - startMs) / 1000) * Number(perSecond)) {
    const host = addresses[sent % addresses.length] ?? '';
    void send(host, sent % 10 === 0 ? false : keepAliveAgent);
    sent += 1;
  }
}, 10);

process.stdin.resume();
process.stdin.on('end', () => {
  clearInterval(timer);
  isInputClosed = true;
  finish();
});

function finish(): void {
  const lost = Object.values(failed).reduce((sum, count) => sum + count, 0);
  if (isInputClosed && succeeded + lost === sent) {
    process.stdout.write(JSON.stringify({ sent, succeeded, failed, slowestMs }));
    process.exit();
  }
}
