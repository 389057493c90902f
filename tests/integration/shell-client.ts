import { WebSocket } from 'ws';

import { waitUntil } from '@skep/lab';

interface Session {
  readonly id: string;
  readonly from: number;
}

/**
 * Client of a resumable exec session in a task or container, as in the console. It connects through a host's API
 * socket.
 */
export class ShellClient {
  readonly #socket: WebSocket;
  #text = '';
  #session: Session | undefined;
  #lastError = '';

  /** @param target Such as `tasks/ID` or `nodes/NAME/containers/NAME`. */
  constructor(
    apiSocket: string,
    target: string,
    resume?: { readonly session: string; readonly seen: number },
  ) {
    this.#socket = new WebSocket(`ws+unix://${apiSocket}:/api/v1/${target}/exec`);
    this.#socket.on('open', () => {
      this.#socket.send(JSON.stringify({ t: 'start', keep: true, cols: 80, rows: 24, resume }));
    });
    this.#socket.on('message', (data: Buffer, isBinary) => {
      if (isBinary) {
        this.#text += data.toString('latin1');
        return;
      }
      const frame = JSON.parse(data.toString()) as { t: string; session?: Session; message?: string };
      this.#session = frame.session ?? this.#session;
      this.#lastError = frame.message ?? this.#lastError;
    });
    this.#socket.on('error', (error) => {
      this.#lastError = error.message;
    });
  }

  /** The position from which another connection can resume the session. */
  get place(): { readonly session: string; readonly seen: number } {
    return { session: this.#session?.id ?? '', seen: (this.#session?.from ?? 0) + this.#text.length };
  }

  /** Waits for the session to start, types a line and waits for matching output. */
  async run(line: string, expected: RegExp): Promise<void> {
    await waitUntil(`a shell (${this.#lastError})`, () => this.#session !== undefined, {
      timeoutMs: 20_000,
      everyMs: 20,
    });
    this.#socket.send(Buffer.from(`${line}\r`));
    await waitUntil(`the output of ${line}`, () => expected.test(this.#text), {
      timeoutMs: 10_000,
      everyMs: 20,
    });
  }

  end(): void {
    this.#socket.send(JSON.stringify({ t: 'close' }));
    this.#socket.close();
  }
}
