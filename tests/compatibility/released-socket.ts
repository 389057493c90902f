import { vi } from 'vitest';
import { WebSocket } from 'ws';
import type { z } from 'zod';

import type { ClientLab } from './client-lab.ts';
import { EVENTUALLY } from './sample-cluster.ts';

export type Frame = Readonly<Record<string, unknown>>;

interface SocketOptions {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The release's schema of the frames that a client may send. */
  readonly frames: z.ZodType;
  readonly protocol?: string;
}

/** A WebSocket that sends only frames of the released contract and records what the manager sends. */
export class ReleasedSocket implements Disposable {
  /** Text frames. Binary frames appear as `{t: 'output', text}`, the close frame as `{t: 'closed', code}`. */
  readonly received: Frame[] = [];
  readonly #socket: WebSocket;
  readonly #frames: z.ZodType;

  constructor(lab: ClientLab, { path, headers, frames, protocol }: SocketOptions, first: Frame) {
    this.#frames = frames;
    const url = `${lab.url.replace('https', 'wss')}/api/v1${path}`;
    this.#socket = new WebSocket(url, protocol, { headers, createConnection: () => lab.connect() })
      .on('open', () => {
        this.send(first);
      })
      .on('message', (data: Buffer, isBinary) => {
        const text = data.toString();
        this.received.push(isBinary ? { t: 'output', text } : (JSON.parse(text) as Frame));
      })
      .on('close', (code) => this.received.push({ t: 'closed', code }))
      .on('error', ({ message }) => this.received.push({ t: 'failed', message }));
  }

  send(frame: Frame): void {
    this.#socket.send(JSON.stringify(this.#frames.parse(frame)));
  }

  /** Waits for a frame of type `t` that has the given fields. */
  waitFor(t: string, fields: Frame = {}): Promise<Frame> {
    const expected = Object.entries({ t, ...fields });
    const find = (): Frame => {
      const frame = this.received.find((each) => expected.every(([key, value]) => each[key] === value));
      if (frame === undefined) {
        throw new Error(`no "${t}" frame among ${JSON.stringify(this.received).slice(0, 2000)}`);
      }
      return frame;
    };
    return vi.waitFor(find, { ...EVENTUALLY, interval: 20 });
  }

  [Symbol.dispose](): void {
    this.#socket.terminate();
  }
}
