import { sendRequest } from '@skep/io/http';

/** Sends an HTTP request to a Unix socket. Rejects on a connection error or a 5xx status. */
export async function probeSocket(socketPath: string, path: string): Promise<void> {
  const { statusCode = 500 } = (await sendRequest({ socketPath, path })).resume();
  if (statusCode >= 500) {
    throw new Error(`HTTP status ${String(statusCode)}`);
  }
}
