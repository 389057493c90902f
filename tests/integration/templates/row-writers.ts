import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

/** psql prints a row only after its commit has been acknowledged. */
const SCRIPT = 'INSERT INTO acks VALUES (gen_random_uuid()) RETURNING id \\watch 0.05\n';
const ROW = /^[\da-f-]{36}$/;
/** A client gives up a connection that is silent for this long. */
const SILENCE_MS = 5_000;
const RECONNECT_MS = 250;

/** Clients that insert rows into the table `acks`, reconnect after any error, and record each acknowledged row. */
export class RowWriters {
  readonly rows: { readonly id: string; readonly atMs: number }[] = [];
  readonly #stop = new AbortController();
  readonly #loops: readonly Promise<void>[];

  /** Each command starts psql with one connection. */
  constructor(commands: readonly (readonly string[])[]) {
    this.#loops = commands.map(async (command) => {
      while (!this.#stop.signal.aborted) {
        await this.#write(command);
        await sleep(RECONNECT_MS);
      }
    });
  }

  /** Returns the longest time without an acknowledged row, from `sinceMs` until now. */
  longestPauseMs(sinceMs: number): number {
    const times = [
      sinceMs,
      ...this.rows.map(({ atMs }) => atMs).filter((atMs) => atMs > sinceMs),
      performance.now(),
    ];
    return times.reduce((longest, atMs, index) => Math.max(longest, atMs - (times[index - 1] ?? atMs)), 0);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#loops);
  }

  async #write([program = '', ...args]: readonly string[]): Promise<void> {
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'ignore'] });
    const kill = (): boolean => child.kill('SIGKILL');
    const watchdog = setTimeout(kill, SILENCE_MS);
    this.#stop.signal.addEventListener('abort', kill);
    child.stdin.on('error', kill).end(SCRIPT);
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (ROW.test(line)) {
        this.rows.push({ id: line, atMs: performance.now() });
        watchdog.refresh();
      }
    });
    await once(child, 'close');
    clearTimeout(watchdog);
    this.#stop.signal.removeEventListener('abort', kill);
  }
}
