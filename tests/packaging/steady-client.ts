import { Agent } from 'node:http';

import { askWeb, causeOf } from '../integration/traffic/ask.ts';

/**
 * Open-loop load generator: sends requests to the hosts round-robin at a fixed rate, regardless of latency. Every tenth
 * request uses a new connection, and the others use keep-alive connections. When its input ends, it prints the request
 * and response counts, the failures by cause and the maximum latency.
 */
const [hosts = '', perSecond = ''] = process.argv.slice(2);
const addresses = hosts.split(',');
const PATIENCE_MS = 30_000;
const kept = new Agent({ keepAlive: true, maxSockets: 2 });

const failed: Record<string, number> = {};
let [asked, answered, slowestMs] = [0, 0, 0];
let isLast = false;

async function ask(host: string, agent: Agent | false): Promise<void> {
  const startedMs = performance.now();
  try {
    await askWeb(host, agent, PATIENCE_MS);
    answered += 1;
  } catch (error) {
    const cause = `${causeOf(error)} by ${host}`;
    failed[cause] = (failed[cause] ?? 0) + 1;
  }
  slowestMs = Math.max(slowestMs, Math.round(performance.now() - startedMs));
  finish();
}

const beganMs = performance.now();
// Catches up on the requests that a stall delayed.
const timer = setInterval(() => {
  while (asked < ((performance.now() - beganMs) / 1000) * Number(perSecond)) {
    const host = addresses[asked % addresses.length] ?? '';
    void ask(host, asked % 10 === 0 ? false : kept);
    asked += 1;
  }
}, 10);

process.stdin.resume();
process.stdin.on('end', () => {
  clearInterval(timer);
  isLast = true;
  finish();
});

function finish(): void {
  const lost = Object.values(failed).reduce((sum, count) => sum + count, 0);
  if (isLast && answered + lost === asked) {
    process.stdout.write(JSON.stringify({ asked, answered, failed, slowestMs }));
    process.exit();
  }
}
