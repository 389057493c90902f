import type { Readable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';

import { fromProblem } from '@skep/contract';
import { sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage } from '@skep/kernel';

/**
 * Gives something to a manager that waits for it at its socket before it can start: the unlock key, or a backup.
 * @throws SwarmError what the manager says of it, `unavailable` when it does not answer.
 */
export async function giveToManager(
  socketPath: string,
  path: '/unlock' | '/restore',
  content: { readonly body: string | Readable; readonly headers?: Readonly<Record<string, string>> },
): Promise<void> {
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
    throw fromProblem(status, parseJson(body));
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
