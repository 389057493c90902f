import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { SwarmError } from '@skep/kernel';

const TIMEOUT_MS = 5000;

/** Client of HAProxy's runtime API, which takes one command per connection and responds with text. */
export class RuntimeApi {
  readonly #socketPath: string;

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /** Sends a command, with an optional payload that ends with a line feed, and returns the response. */
  async send(command: string, payload?: string): Promise<string> {
    const socket = connect({ path: this.#socketPath, signal: AbortSignal.timeout(TIMEOUT_MS) });
    socket.write(payload === undefined ? `${command}\n` : `${command} <<\n${payload}\n`);
    return (await text(socket)).trim();
  }

  /** Like {@link send}. @throws SwarmError `internal` unless the response matches. The API has no status codes. */
  async expect(pattern: RegExp, command: string, payload?: string): Promise<string> {
    const response = await this.send(command, payload);
    if (!pattern.test(response)) {
      throw new SwarmError('internal', `HAProxy rejected "${command}": ${response.slice(0, 200)}`);
    }
    return response;
  }

  /** Returns the PID of the worker that accepts new connections, or undefined if none responds. */
  async workerPid(): Promise<number | undefined> {
    const pid = /^Pid: (\d+)$/m.exec(await this.send('show info').catch(() => ''))?.[1];
    return pid === undefined ? undefined : Number(pid);
  }
}
