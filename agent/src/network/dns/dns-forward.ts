import { randomInt } from 'node:crypto';

import { SwarmError, errorMessage } from '@skep/kernel';

import { askResolver, type AskOptions, type AskResolver } from './ask-resolver.ts';
import { RCODE } from './dns-message.ts';

export interface ForwardRequest extends AskOptions {
  /** The client's query, unmodified. */
  readonly message: Buffer;
  readonly servers: readonly string[];
}

/** How long an unresponsive resolver is tried last. */
const SILENCE_MS = 30_000;

/** RCODEs that describe the resolver and not the name, so the next resolver is tried. */
const REFUSALS: readonly number[] = [RCODE.serverFailure, RCODE.notImplemented, RCODE.refused];

/** Forwards queries to upstream resolvers and tracks which of them are unresponsive. */
export class DnsForwarder {
  readonly #ask: AskResolver;
  readonly #monotonicMs: () => number;
  readonly #silentUntil = new Map<string, number>();

  constructor(ask: AskResolver = askResolver, monotonicMs: () => number = () => performance.now()) {
    this.#ask = ask;
    this.#monotonicMs = monotonicMs;
  }

  /**
   * Tries the resolvers in turn and returns the first response, changing only its ID. An error response is returned
   * only if no resolver has a better one. Each query uses a new random ID and port, and only its server may respond
   * (RFC 5452).
   * @throws SwarmError `unavailable` if no resolver responds.
   */
  async forward(request: ForwardRequest): Promise<Buffer> {
    let refusal: Buffer | undefined;
    let lastError: unknown;
    for (const server of this.#inOrder(request.servers)) {
      try {
        const answer = await this.#askOne(server, request);
        this.#silentUntil.delete(server);
        if (!REFUSALS.includes(answer.readUInt16BE(2) & 0x0f)) {
          return answer;
        }
        refusal ??= answer;
      } catch (error) {
        this.#silentUntil.set(server, this.#monotonicMs() + SILENCE_MS);
        lastError = error;
      }
    }
    if (refusal !== undefined) {
      return refusal;
    }
    throw new SwarmError(
      'unavailable',
      request.servers.length === 0
        ? 'this host has no resolver to forward DNS queries to'
        : `no resolver responded (${errorMessage(lastError)})`,
      { cause: lastError },
    );
  }

  /** Keeps the configured order, because the first resolver may know more names, but puts unresponsive ones last. */
  #inOrder(servers: readonly string[]): readonly string[] {
    const nowMs = this.#monotonicMs();
    const isSilent = (server: string): boolean => (this.#silentUntil.get(server) ?? 0) > nowMs;
    return [...servers.filter((server) => !isSilent(server)), ...servers.filter(isSilent)];
  }

  async #askOne(server: string, request: ForwardRequest): Promise<Buffer> {
    const id = randomInt(0x10000);
    const message = Buffer.from(request.message);
    message.writeUInt16BE(id, 0);
    const answer = await this.#ask(message, server, request);
    if (answer.length < 12 || answer.readUInt16BE(0) !== id) {
      throw new SwarmError('unavailable', `the response from resolver ${server} does not match the query`);
    }
    answer.writeUInt16BE(request.message.readUInt16BE(0), 0);
    return answer;
  }
}
