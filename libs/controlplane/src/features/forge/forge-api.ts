import { SwarmError, type ErrorCode } from '@skep/kernel';
import { z } from 'zod';

import { excerptOf, type JsonRequest, type JsonResponse } from '../../transport/json-request.ts';
import type { ForgePorts, ForgeRepository } from './forge.ts';
import { delayMsOf, isQuotaUsed, isRateLimited, rateLimitError } from './rate-limit.ts';

const ErrorBody = z.object({
  message: z.unknown().optional(),
  error: z.unknown().optional(),
  errors: z.unknown().optional(),
});

const DENIALS = new Map<number, readonly [code: ErrorCode, cause: string]>([
  [401, ['failed_precondition', 'the token is wrong or has expired']],
  [403, ['failed_precondition', 'the token lacks a permission']],
  [404, ['not_found', 'check the repository URL and that the token can access it']],
]);

export interface ApiSettings {
  readonly headers: Readonly<Record<string, string>>;
  /** Completes the phrase "the token needs". */
  readonly permissions: string;
}

/** HTTP client for the API of a forge. It authenticates, obeys rate limits and converts responses to errors. */
export class ForgeApi {
  readonly #repository: ForgeRepository;
  readonly #token: string;
  readonly #settings: ApiSettings;
  readonly #ports: ForgePorts;
  #limit: { readonly untilMonotonicMs: number; readonly error: SwarmError } | undefined;
  #rejections = 0;

  constructor(repository: ForgeRepository, token: string, settings: ApiSettings, ports: ForgePorts) {
    this.#repository = repository;
    this.#token = token;
    this.#settings = settings;
    this.#ports = ports;
  }

  /** Returns a response of any status, except a rate limit. `path` is relative to the API URL. */
  async send(
    path: string,
    request: Pick<JsonRequest, 'method' | 'body' | 'headers'> = {},
  ): Promise<JsonResponse> {
    const { send, clock, signal } = this.#ports;
    if (this.#limit !== undefined && clock.monotonicMs() < this.#limit.untilMonotonicMs) {
      throw this.#limit.error;
    }
    const response = await send({
      ...request,
      url: new URL(`${this.#repository.apiUrl}/${path}`),
      headers: { authorization: `Bearer ${this.#token}`, ...this.#settings.headers, ...request.headers },
      signal,
    });
    if (isRateLimited(response, this.messageOf(response))) {
      throw this.#pause(response, this.#rejections++);
    }
    this.#rejections = 0;
    if (isQuotaUsed(response.headers)) {
      this.#pause(response, 0);
    }
    return response;
  }

  /** Returns the body of a successful response, or throws. `action` completes the phrase "failed to". */
  parse<T>(schema: z.ZodType<T>, response: JsonResponse, action: string): T {
    if (response.status < 200 || response.status >= 300) {
      throw this.#errorOf(response, action);
    }
    const parsed = schema.safeParse(response.json);
    if (!parsed.success) {
      const field = parsed.error.issues[0]?.path.join('.') ?? '';
      const reason = field === '' ? 'unexpected response' : `unexpected value at ${field}`;
      const { apiUrl, kind } = this.#repository;
      throw this.error(
        'unavailable',
        action,
        `${reason}; check that ${apiUrl} is the API of a ${kind} server`,
      );
    }
    return parsed.data;
  }

  /** Returns the server's error message, without the token. */
  messageOf({ status, json }: JsonResponse): string {
    const body = status < 300 ? undefined : ErrorBody.safeParse(json).data;
    const text = [body?.message, body?.error, body?.errors]
      .filter((part) => part !== undefined && part !== null)
      .map((part) => (typeof part === 'string' ? part : JSON.stringify(part)))
      .join(' ');
    return excerptOf(this.#token === '' ? text : text.replaceAll(this.#token, '…'));
  }

  error(code: ErrorCode, action: string, reason: string): SwarmError {
    const { apiUrl, path } = this.#repository;
    return new SwarmError(code, `failed to ${action} for ${path} at ${new URL(apiUrl).host}: ${reason}`);
  }

  /** Returns an error that names the required permissions. */
  denied(action: string, reason: string, code: ErrorCode = 'failed_precondition'): SwarmError {
    return this.error(code, action, `${reason}; the token needs ${this.#settings.permissions}`);
  }

  #errorOf(response: JsonResponse, action: string): SwarmError {
    const { status } = response;
    const message = this.messageOf(response);
    const reason = `HTTP ${String(status)}${message === '' ? '' : ` (${message})`}`;
    // The code is never `unauthenticated`, because clients would take that for the expiry of their own session.
    const denial = DENIALS.get(status);
    if (denial !== undefined) {
      return this.denied(action, `${reason}; ${denial[1]}`, denial[0]);
    }
    if (status < 400) {
      const remedy =
        'redirects are not followed, so update the URL if the repository or the server has moved';
      return this.error('failed_precondition', action, `${reason}; ${remedy}`);
    }
    const isTemporary = status >= 500 || status === 408 || status === 409;
    return this.error(isTemporary ? 'unavailable' : 'failed_precondition', action, reason);
  }

  #pause({ headers }: JsonResponse, rejections: number): SwarmError {
    const { clock } = this.#ports;
    const delayMs = delayMsOf(headers, clock.nowMs(), rejections);
    const untilMonotonicMs = clock.monotonicMs() + delayMs;
    // A concurrent request must not shorten the pause.
    if (this.#limit === undefined || this.#limit.untilMonotonicMs < untilMonotonicMs) {
      const error = rateLimitError(new URL(this.#repository.apiUrl).host, clock.nowMs() + delayMs);
      this.#limit = { untilMonotonicMs, error };
    }
    return this.#limit.error;
  }
}
