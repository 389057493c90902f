import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

import { SwarmError, tryParseJson, isRecord, stringAt } from '@skep/kernel';

/** Client for the QEMU Machine Protocol (QMP), which has one JSON line per command and response. */
export class Monitor {
  readonly #input: Writable;
  readonly #pending = new Map<
    number,
    { resolve: (value: unknown) => void; reject: (error: Error) => void }
  >();
  #lastId = 0;

  constructor(input: Writable, output: Readable) {
    this.#input = input;
    input.on('error', () => undefined);
    createInterface({ input: output })
      .on('line', (line) => {
        this.#onLine(line);
      })
      .on('close', () => {
        this.#pending.forEach(({ reject }) => {
          reject(new SwarmError('unavailable', 'QEMU exited'));
        });
        this.#pending.clear();
      });
    // QEMU accepts no other command before capability negotiation.
    void this.execute('qmp_capabilities').catch(() => undefined);
  }

  execute(command: string, args?: Readonly<Record<string, unknown>>): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { resolve, reject });
      this.#input.write(`${JSON.stringify({ execute: command, arguments: args, id })}\n`);
    });
  }

  /** Runs a human monitor (HMP) command. Returns its output, which is empty on success. */
  async command(line: string): Promise<string> {
    return String(await this.execute('human-monitor-command', { 'command-line': line })).trim();
  }

  #onLine(line: string): void {
    const message = tryParseJson(line);
    if (!isRecord(message) || typeof message['id'] !== 'number') {
      return; // The greeting or an event.
    }
    const request = this.#pending.get(message['id']);
    this.#pending.delete(message['id']);
    if (message['error'] === undefined) {
      request?.resolve(message['return']);
    } else {
      request?.reject(
        new SwarmError('internal', `qemu: ${stringAt(message, 'error', 'desc') ?? 'command failed'}`),
      );
    }
  }
}
