import { setTimeout as delay } from 'node:timers/promises';

import type { Transport } from '@skep/contract';
import { SwarmError, defined, errorMessage } from '@skep/kernel';
import { Agent, request } from 'undici';

/** Response timeout. A write has to wait for a quorum. */
const ANSWER_TIMEOUT_MS = 30_000;
/**
 * How long a request is retried while the manager is not listening. At boot the manager starts shortly after swarmd,
 * and Docker clients do not retry.
 */
const START_PATIENCE_MS = 5_000;
const ASK_AGAIN_MS = 100;

/** A connection to the local manager. */
export interface ManagerConnection {
  readonly transport: Transport;
  close(): Promise<void>;
}

/** Creates an HTTP transport over the manager's unix socket. Access to that socket grants administrator permissions. */
export function connectManager(
  socketPath: string,
  startPatienceMs: number = START_PATIENCE_MS,
): ManagerConnection {
  const agent = new Agent({
    connect: { socketPath },
    headersTimeout: ANSWER_TIMEOUT_MS,
    bodyTimeout: ANSWER_TIMEOUT_MS,
  });
  const transport: Transport = async ({ method, path, headers, body, signal }) => {
    const giveUpMs = performance.now() + startPatienceMs;
    for (;;) {
      try {
        const answer = await request(
          `http://manager${path}`,
          defined({ method, headers: { ...headers }, dispatcher: agent, body, signal }),
        );
        return { status: answer.statusCode, body: await answer.body.text() };
      } catch (error) {
        if (!isNotListening(error) || signal?.aborted === true || performance.now() > giveUpMs) {
          throw noAnswer(error, signal);
        }
      }
      await delay(ASK_AGAIN_MS);
    }
  };
  return { transport, close: () => agent.close() };
}

/** Such a request was never sent, so it is safe to retry. */
function isNotListening(error: unknown): boolean {
  return ['ENOENT', 'ECONNREFUSED'].includes((error as { readonly code?: string }).code ?? '');
}

function noAnswer(error: unknown, signal: AbortSignal | undefined): SwarmError {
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
