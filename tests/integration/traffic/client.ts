import { createSocket } from 'node:dgram';
import { Agent } from 'node:http';
import { Agent as SecureAgent } from 'node:https';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

import { causeOf, requestDomain, requestWeb } from './web-request.ts';

/**
 * Load generator. Arguments: comma-separated host addresses, pause between requests in milliseconds, number of closing requests.
 *
 * It calls each host in five ways: `http` on a new connection per request, `kept` on a keep-alive connection, `tcp` on one
 * connection for as long as it lasts, `udp` from one port, and `domain` by HTTPS through the proxy, where every tenth
 * request has a new connection. It prints a line when every caller has its first result. When
 * its input ends, every caller waits for the closing number of results, and the totals are printed as a second line.
 */
const [hosts = '', interval = '', closing = ''] = process.argv.slice(2);
const INTERVAL_MS = Number(interval);
const CLOSING_RESULTS = Number(closing);
const TIMEOUT_MS = 8_000;
/** Longer than any gap between responses that a test accepts. */
const GIVE_UP_MS = 16_000;

let isInputOver = false;

/** Results of one caller. */
class Tally {
  succeeded = 0;
  /** The longest time without a response. */
  silentMs = 0;
  readonly failed: Record<string, number> = {};
  readonly started: PromiseWithResolvers<void> = Promise.withResolvers();
  #closingResults = 0;
  #lastMs = performance.now();

  get isOver(): boolean {
    return isInputOver && this.#closingResults >= CLOSING_RESULTS;
  }

  succeed(): void {
    this.succeeded += 1;
    this.#count(1);
    this.endSilence();
  }

  fail(cause: string): void {
    this.failed[cause] = (this.failed[cause] ?? 0) + 1;
    this.#count(1);
  }

  /** Ends the run of a caller that gets no response, so that the test reports it instead of timing out. */
  giveUp(): void {
    this.#count(CLOSING_RESULTS);
  }

  get currentSilenceMs(): number {
    return performance.now() - this.#lastMs;
  }

  endSilence(): void {
    this.silentMs = Math.max(this.silentMs, Math.round(this.currentSilenceMs));
    this.#lastMs = performance.now();
  }

  #count(results: number): void {
    this.started.resolve();
    this.#closingResults += isInputOver ? results : 0;
  }
}

async function callHttp(host: string, tally: Tally, send: () => Promise<void>): Promise<void> {
  while (!tally.isOver) {
    try {
      await send();
      tally.succeed();
    } catch (error) {
      tally.fail(`${causeOf(error)} by ${host}`);
    }
    await delay(INTERVAL_MS);
  }
  tally.endSilence();
}

/** Opens one connection after another. A connection that the server closes is not a failure. */
async function callTcp(host: string, tally: Tally): Promise<void> {
  while (!tally.isOver) {
    await new Promise<void>((resolve) => {
      const socket = connect({ host, port: 8081 });
      let lastResponseMs = performance.now();
      // The socket's own timeout counts writes as activity.
      const ticker = setInterval(() => {
        if (performance.now() - lastResponseMs > TIMEOUT_MS) {
          socket.destroy(Object.assign(new Error(), { code: 'NO_ANSWER' }));
        } else if (!socket.writableEnded) {
          socket.write('x');
        }
      }, 50);
      socket.on('data', () => {
        lastResponseMs = performance.now();
        tally.succeed();
        if (tally.isOver) {
          socket.end();
        }
      });
      socket.on('error', (error) => tally.fail(`${causeOf(error)} by ${host}`));
      socket.on('close', () => {
        clearInterval(ticker);
        resolve();
      });
    });
  }
  tally.endSilence();
}

async function callUdp(host: string, tally: Tally): Promise<void> {
  const socket = createSocket('udp4');
  const waiting = new Set<string>();
  socket.on('message', (message) => {
    if (waiting.delete(message.toString())) {
      tally.succeed();
    }
  });
  socket.on('error', (error) => tally.fail(`${causeOf(error)} by ${host}`));
  for (let count = 0; !tally.isOver; count += 1) {
    waiting.add(String(count));
    socket.send(String(count), 8082, host);
    await delay(Math.max(INTERVAL_MS, 20));
  }
  tally.endSilence();
  // A task replies in order: after the reply to one more datagram, no earlier reply is still on its way.
  const last = 'last';
  waiting.add(last);
  socket.send(last, 8082, host);
  while (waiting.has(last) && tally.currentSilenceMs < TIMEOUT_MS) {
    await delay(INTERVAL_MS);
  }
  waiting.forEach(() => tally.fail(`LOST by ${host}`));
  socket.close();
}

const modes = {
  http: (host: string, tally: Tally) => callHttp(host, tally, () => requestWeb(host, false, TIMEOUT_MS)),
  kept: (host: string, tally: Tally) => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    return callHttp(host, tally, () => requestWeb(host, agent, TIMEOUT_MS));
  },
  domain: (host: string, tally: Tally) => {
    const agent = new SecureAgent({ keepAlive: true, maxSockets: 1 });
    return callHttp(host, tally, () =>
      requestDomain(host, tally.succeeded % 10 === 0 ? false : agent, TIMEOUT_MS),
    );
  },
  tcp: callTcp,
  udp: callUdp,
};

const callers = Object.entries(modes).flatMap(([mode, call]) =>
  hosts.split(',').map((host) => {
    const tally = new Tally();
    return { mode, tally, done: call(host, tally) };
  }),
);
const watchdog = setInterval(() => {
  callers.filter(({ tally }) => tally.currentSilenceMs > GIVE_UP_MS).forEach(({ tally }) => tally.giveUp());
}, 1_000);
process.stdin.resume().on('end', () => {
  isInputOver = true;
});
await Promise.all(callers.map(({ tally }) => tally.started.promise));
process.stdout.write('started\n');
await Promise.all(callers.map(({ done }) => done));
clearInterval(watchdog);
const totals = Object.keys(modes).map((mode) => [
  mode,
  sumOf(callers.filter((caller) => caller.mode === mode).map(({ tally }) => tally)),
]);
process.stdout.write(`${JSON.stringify(Object.fromEntries(totals))}\n`);
process.exit();

function sumOf(tallies: readonly Tally[]): object {
  return {
    succeeded: tallies.reduce((sum, { succeeded }) => sum + succeeded, 0),
    silentMs: Math.max(...tallies.map(({ silentMs }) => silentMs)),
    failed: Object.assign({}, ...tallies.map(({ failed }) => failed)) as object,
  };
}
