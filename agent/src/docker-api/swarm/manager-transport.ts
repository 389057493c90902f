import { setTimeout as delay } from 'node:timers/promises';

import type { Transport } from '@skep/contract';
import { HttpPool } from '@skep/io/http-pool';
import { SwarmError, defined, errorMessage } from '@skep/kernel';

/** Response timeout. A write has to wait for a quorum. */
const RESPONSE_TIMEOUT_MS = 30_000;
/** Retry period for a manager that is not listening. At boot it starts after swarmd, and clients do not retry. */
const CONNECT_TIMEOUT_MS = 5_000;
const RETRY_INTERVAL_MS = 100;

export interface ManagerConnection {
  readonly transport: Transport;
  close(): Promise<void>;
}

/** Creates an HTTP transport over the manager's unix socket. Access to that socket grants administrator permissions. */
export function connectManager(
  socketPath: string,
  connectTimeoutMs: number = CONNECT_TIMEOUT_MS,
): ManagerConnection {
  const pool = HttpPool.direct({
    socketPath,
    headersTimeout: RESPONSE_TIMEOUT_MS,
    bodyTimeout: RESPONSE_TIMEOUT_MS,
  });
  const transport: Transport = async ({ method, path, headers, body, signal }) => {
    const deadlineMs = performance.now() + connectTimeoutMs;
    for (;;) {
      try {
        const response = await pool.request(
          `http://manager${path}`,
          defined({ method, headers: { ...headers }, body, signal }),
        );
        return { status: response.statusCode, body: await response.body.text() };
      } catch (error) {
        if (!isNotListening(error) || signal?.aborted === true || performance.now() > deadlineMs) {
          throw toTransportError(error, signal);
        }
      }
      await delay(RETRY_INTERVAL_MS);
    }
  };
  return { transport, close: () => pool.close() };
}

/** Such a request was never sent, so it is safe to retry. */
function isNotListening(error: unknown): boolean {
  return ['ENOENT', 'ECONNREFUSED'].includes((error as { readonly code?: string }).code ?? '');
}

function toTransportError(error: unknown, signal: AbortSignal | undefined): SwarmError {
  if (signal?.aborted === true) {
    return new SwarmError('cancelled', 'the request was cancelled', { cause: error });
  }
  const code = (error as { readonly code?: string }).code ?? '';
  if (code === 'UND_ERR_HEADERS_TIMEOUT' || code === 'UND_ERR_BODY_TIMEOUT') {
    return new SwarmError('deadline_exceeded', 'the request to the manager on this host timed out', {
      cause: error,
    });
  }
  return new SwarmError('unavailable', `the manager on this host is not responding: ${errorMessage(error)}`, {
    cause: error,
  });
}
