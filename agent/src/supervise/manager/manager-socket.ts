import type { Readable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';

import { fromProblem } from '@skep/contract';
import { sendRequest } from '@skep/io/http';
import { errorMessage, SwarmError, tryParseJson } from '@skep/kernel';

/**
 * Sends the unlock key or a backup to a manager that is waiting for it on its socket. Returns the response's body.
 * @throws SwarmError from the manager's response, or `unavailable` if it does not respond.
 */
export async function postToManager(
  socketPath: string,
  path: '/unlock' | '/restore',
  content: { readonly body: string | Readable; readonly headers?: Readonly<Record<string, string>> },
): Promise<unknown> {
  const unavailable = (cause: unknown): never => {
    throw new SwarmError(
      'unavailable',
      `the manager on this host is not responding: ${errorMessage(cause)}`,
      { cause },
    );
  };
  const response = await sendRequest(
    { socketPath, path },
    { ...content, method: 'POST', keepAlive: true },
  ).catch(unavailable);
  const body = await readText(response).catch(unavailable);
  const status = response.statusCode ?? 500;
  if (status >= 300) {
    throw fromProblem(status, tryParseJson(body));
  }
  return tryParseJson(body);
}
