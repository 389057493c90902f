import { sendRequest } from '@skep/io/http';

/** Whether the server behind a unix socket answers at all. */
export async function answers(socketPath: string, path: string): Promise<void> {
  const { statusCode = 500 } = (await sendRequest({ socketPath, path })).resume();
  if (statusCode >= 500) {
    throw new Error(`HTTP status ${String(statusCode)}`);
  }
}
