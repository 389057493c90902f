import { randomInt } from 'node:crypto';

import { SwarmError, errorMessage } from '@skep/kernel';

import { RCODE } from './dns-message.ts';
import { queryResolver, type QueryOptions, type QueryResolver } from './query-resolver.ts';

export interface ForwardRequest extends QueryOptions {
  /** The client's query, unmodified. */
  readonly message: Buffer;
  readonly servers: readonly string[];
}

/** How long an unresponsive resolver is tried last. */
const PENALTY_MS = 30_000;

/** RCODEs that describe the resolver and not the name, so the next resolver is tried. */
const RETRYABLE_RCODES: readonly number[] = [RCODE.serverFailure, RCODE.notImplemented, RCODE.refused];

/** Forwards queries to upstream resolvers and tracks which of them are unresponsive. */
export class DnsForwarder {
  readonly #query: QueryResolver;
  readonly #monotonicMs: () => number;
  readonly #penalizedUntil = new Map<string, number>();

  constructor(query: QueryResolver = queryResolver, monotonicMs: () => number = () => performance.now()) {
    this.#query = query;
    this.#monotonicMs = monotonicMs;
  }

  /**
   * Tries the resolvers in turn and returns the first response, changing only its ID. An error response is returned
   * only if no resolver has a better one. Each query uses a new random ID and port, and only its server may respond
   * (RFC 5452).
   * @throws SwarmError `unavailable` if no resolver responds.
   */
  async forward(request: ForwardRequest): Promise<Buffer> {
    let errorResponse: Buffer | undefined;
    let lastError: unknown;
    for (const server of this.#inOrder(request.servers)) {
      try {
        const response = await this.#queryOne(server, request);
        this.#penalizedUntil.delete(server);
        if (!RETRYABLE_RCODES.includes(response.readUInt16BE(2) & 0x0f)) {
          return response;
        }
        errorResponse ??= response;
      } catch (error) {
        this.#penalizedUntil.set(server, this.#monotonicMs() + PENALTY_MS);
        lastError = error;
      }
    }
    if (errorResponse !== undefined) {
      return errorResponse;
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
    const isPenalized = (server: string): boolean => (this.#penalizedUntil.get(server) ?? 0) > nowMs;
    return [...servers.filter((server) => !isPenalized(server)), ...servers.filter(isPenalized)];
  }

  async #queryOne(server: string, request: ForwardRequest): Promise<Buffer> {
    const id = randomInt(0x10000);
    const message = Buffer.from(request.message);
    message.writeUInt16BE(id, 0);
    const response = await this.#query(message, server, request);
    if (response.length < 12 || response.readUInt16BE(0) !== id) {
      throw new SwarmError('unavailable', `the response from resolver ${server} does not match the query`);
    }
    response.writeUInt16BE(request.message.readUInt16BE(0), 0);
    return response;
  }
}
