import { randomInt } from 'node:crypto';

import { SwarmError, errorMessage } from '@skep/kernel';

import { askResolver, type AskOptions, type AskResolver } from './ask-resolver.ts';
import { RCODE } from './dns-message.ts';

export interface ForwardRequest extends AskOptions {
  /** The client's message as it came. */
  readonly message: Buffer;
  readonly servers: readonly string[];
}

/** For this long a resolver that did not answer is asked after the others. */
const SILENCE_MS = 30_000;

/** Answers that say nothing of the name: the resolver failed, does not do this, or does not serve us. */
const REFUSALS: readonly number[] = [RCODE.serverFailure, RCODE.notImplemented, RCODE.refused];

/** Passes queries on to resolvers, and remembers which of them are silent. */
export class DnsForwarder {
  readonly #ask: AskResolver;
  readonly #monotonicMs: () => number;
  readonly #silentUntil = new Map<string, number>();

  constructor(ask: AskResolver = askResolver, monotonicMs: () => number = () => performance.now()) {
    this.#ask = ask;
    this.#monotonicMs = monotonicMs;
  }

  /**
   * Passes a query to the resolvers, one after the other, until one answers; the answer is passed back byte for byte but
   * for its id. One that refuses or fails is an answer only if no other has a better one. Each query goes out under a new
   * random id and port, and only its own server may answer it (RFC 5452).
   * @throws SwarmError `unavailable` when no resolver answers.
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

  /** The order of the settings counts, for the first may know names that others do not; silent ones come last. */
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
