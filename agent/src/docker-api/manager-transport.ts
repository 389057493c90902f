import { setTimeout as delay } from 'node:timers/promises';

import type { Transport } from '@skep/contract';
import { SwarmError, defined, errorMessage } from '@skep/kernel';
import { Agent, request } from 'undici';

/** How long a manager may take for one answer; a write waits for a quorum. */
const ANSWER_TIMEOUT_MS = 30_000;
/**
 * How long a request waits for a manager that does not listen: after a start of the host it does so a moment later than
 * swarmd, and Docker's clients take a refusal as final.
 */
const START_PATIENCE_MS = 5_000;
const ASK_AGAIN_MS = 100;

/** A connection to the manager of this host. */
export interface ManagerConnection {
  readonly transport: Transport;
  close(): Promise<void>;
}

/** HTTP over the manager's unix socket. Whoever may open the socket is a local administrator there. */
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

/** Nothing was sent then, so any request can be made again. */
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
