import { WebSocket } from 'ws';
import type { z } from 'zod';

import {
  SwarmError,
  errorMessage,
  formatDurationMs,
  fromErrorRecord,
  isSwarmError,
  type ErrorRecord,
} from '@skep/kernel';
import { FRAME_BYTES_MAX, decodeFrame, encodeFrame } from '@skep/wire';

import type { NodeTls } from './identity-store.ts';
import { managerTlsOptions } from './manager-tls.ts';

const CONNECT_TIMEOUT_MS = 3_000;

/** Of which kind the questions are. */
interface LineKind<Answer> {
  /** On the manager port. */
  readonly path: string;
  readonly answer: z.ZodType<Answer>;
  readonly timeoutMs: number;
}

interface Waiting<Answer> {
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

/** A connection to one manager beside the session, for one question at a time. */
export class ManagerLine<Question extends object, Answer extends { readonly t: string }> {
  readonly #addr: string;
  readonly #kind: LineKind<Answer>;
  readonly #socket: WebSocket;
  #waiting: Waiting<Exclude<Answer, { t: 'refused' }>> | undefined;
  #failure: SwarmError | undefined;

  constructor(addr: string, tls: NodeTls, kind: LineKind<Answer>) {
    this.#addr = addr;
    this.#kind = kind;
    this.#socket = new WebSocket(`wss://${addr}${kind.path}`, {
      ...managerTlsOptions(tls),
      handshakeTimeout: CONNECT_TIMEOUT_MS,
      maxPayload: FRAME_BYTES_MAX,
      perMessageDeflate: false,
    });
    this.#socket.on('error', (error) => {
      this.#fail(errorMessage(error));
    });
    this.#socket.on('close', () => {
      this.#fail('the connection was closed');
    });
    this.#socket.on('unexpected-response', (_request, { statusCode }) => {
      this.#fail(`status ${String(statusCode)}`, { isUnknown: statusCode === 404 });
      this.#socket.terminate();
    });
    this.#socket.on('message', (data: Buffer) => {
      this.#settle(({ resolve, reject }) => {
        try {
          resolve(accepted(decodeFrame(kind.answer, data)));
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  /**
   * @throws SwarmError what the manager refuses with, or `unavailable`; with the detail `isUnknown` when its version knows no such
   *   questions.
   */
  async ask(question: Question): Promise<Exclude<Answer, { t: 'refused' }>> {
    const timer = setTimeout(() => {
      this.#fail(`timed out after ${formatDurationMs(this.#kind.timeoutMs)}`);
      this.#socket.terminate();
    }, this.#kind.timeoutMs);
    try {
      return await new Promise((resolve, reject) => {
        if (this.#failure !== undefined) {
          reject(this.#failure);
          return;
        }
        this.#waiting = { resolve, reject };
        const send = (): void => {
          this.#socket.send(encodeFrame(question));
        };
        if (this.#socket.readyState === WebSocket.CONNECTING) {
          this.#socket.once('open', send);
        } else {
          send();
        }
      });
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    this.#socket.close();
  }

  #fail(why: string, details: Readonly<Record<string, unknown>> = {}): void {
    const text = `request to manager ${this.#addr} failed: ${why}`;
    this.#failure ??= new SwarmError('unavailable', text, { details });
    const failure = this.#failure;
    this.#settle(({ reject }) => {
      reject(failure);
    });
  }

  #settle(settle: (waiting: Waiting<Exclude<Answer, { t: 'refused' }>>) => void): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    if (waiting !== undefined) {
      settle(waiting);
    }
  }
}

/** @throws SwarmError that the manager refuses with. */
function accepted<Answer extends { readonly t: string }>(answer: Answer): Exclude<Answer, { t: 'refused' }> {
  if (answer.t === 'refused') {
    throw fromErrorRecord((answer as unknown as { readonly error: ErrorRecord }).error);
  }
  return answer as Exclude<Answer, { t: 'refused' }>;
}

/** The next one may know better. */
function isPassing(error: unknown): boolean {
  return isSwarmError(error, 'unavailable') || isSwarmError(error, 'not_leader');
}

/**
 * Asks one manager after the other, and next the one that an answer names as the leader, each once.
 * @throws SwarmError what the first one refuses with; when there is no leader to be had, what the last one said.
 */
export async function askManagers<T>(
  managers: readonly string[],
  ask: (addr: string) => Promise<T>,
): Promise<T> {
  const left = [...managers];
  const tried = new Set<string>();
  let failure: unknown = new SwarmError('unavailable', 'no manager address is known');
  for (let addr = left.shift(); addr !== undefined; addr = left.shift()) {
    if (tried.has(addr)) {
      continue;
    }
    tried.add(addr);
    try {
      return await ask(addr);
    } catch (error) {
      failure = isPassing(failure) ? error : failure;
      const leaderAddr = error instanceof SwarmError ? error.details['leaderAddr'] : undefined;
      if (typeof leaderAddr === 'string') {
        left.unshift(leaderAddr);
      }
    }
  }
  throw failure;
}
