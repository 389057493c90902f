import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

import { SwarmError, tryParseJson } from '@skep/kernel';

interface Message {
  readonly id?: number;
  readonly return?: unknown;
  readonly error?: { readonly desc?: string };
}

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
    const message = (tryParseJson(line) ?? {}) as Message;
    const request = message.id === undefined ? undefined : this.#pending.get(message.id);
    if (request === undefined) {
      return; // The greeting or an event.
    }
    this.#pending.delete(message.id ?? 0);
    if (message.error === undefined) {
      request.resolve(message.return);
    } else {
      request.reject(new SwarmError('internal', `qemu: ${message.error.desc ?? 'command failed'}`));
    }
  }
}
