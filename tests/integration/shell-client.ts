import { WebSocket } from 'ws';

import { waitUntil } from '@skep/lab';

interface Kept {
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
  #kept: Kept | undefined;
  #problem = '';

  /** @param target Such as `tasks/ID` or `nodes/NAME/containers/NAME`. */
  constructor(
    apiSocket: string,
    place: string,
    resume?: { readonly session: string; readonly seen: number },
  ) {
    this.#socket = new WebSocket(`ws+unix://${apiSocket}:/api/v1/${place}/exec`);
    this.#socket.on('open', () => {
      this.#socket.send(JSON.stringify({ t: 'start', keep: true, cols: 80, rows: 24, resume }));
    });
    this.#socket.on('message', (data: Buffer, isBinary) => {
      if (isBinary) {
        this.#text += data.toString('latin1');
        return;
      }
      const frame = JSON.parse(data.toString()) as { t: string; session?: Kept; message?: string };
      this.#kept = frame.session ?? this.#kept;
      this.#problem = frame.message ?? this.#problem;
    });
    this.#socket.on('error', (error) => {
      this.#problem = error.message;
    });
  }

  /** The position from which another connection can resume the session. */
  get place(): { readonly session: string; readonly seen: number } {
    return { session: this.#kept?.id ?? '', seen: (this.#kept?.from ?? 0) + this.#text.length };
  }

  /** Waits for the session to start, types a line and waits for matching output. */
  async say(line: string, answer: RegExp): Promise<void> {
    await waitUntil(`a shell (${this.#problem})`, () => this.#kept !== undefined, {
      timeoutMs: 20_000,
      everyMs: 20,
    });
    this.#socket.send(Buffer.from(`${line}\r`));
    await waitUntil(`the answer to ${line}`, () => answer.test(this.#text), {
      timeoutMs: 10_000,
      everyMs: 20,
    });
  }

  end(): void {
    this.#socket.send(JSON.stringify({ t: 'close' }));
    this.#socket.close();
  }
}
