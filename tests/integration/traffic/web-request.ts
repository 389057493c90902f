import { request, type Agent, type ClientRequest } from 'node:http';
import { request as secureRequest } from 'node:https';

/** The domain of the service `web`. */
export const WEB_DOMAIN = 'web.test';

interface RequestError extends Error {
  readonly code?: string;
  readonly isUsedAgain?: boolean;
}

/** Returns the key under which an error is counted. */
export const causeOf = (error: unknown): string =>
  (error as RequestError).code ?? (error instanceof Error ? error.message : String(error));

/** Requests port 8080 of a host. Rejects on a status other than 200 or on any failure that a client would see. */
export async function requestWeb(
  host: string,
  agent: Agent | false,
  timeoutMs: number,
  path = '/',
): Promise<void> {
  try {
    await complete(request({ host, port: 8080, path, agent, timeout: timeoutMs }));
  } catch (error) {
    // The server may close a keep-alive connection just as it is reused. HTTP clients retry once in that case.
    if ((error as RequestError).isUsedAgain !== true || causeOf(error) !== 'ECONNRESET') {
      throw error;
    }
    await complete(request({ host, port: 8080, path, agent: false, timeout: timeoutMs }));
  }
}

/** Requests the service's domain from a host's proxy. It never retries, because the proxy closes no idle connection. */
export function requestDomain(host: string, agent: Agent | false, timeoutMs: number): Promise<void> {
  const options = { host, servername: WEB_DOMAIN, headers: { host: WEB_DOMAIN }, rejectUnauthorized: false };
  return complete(secureRequest({ ...options, agent, timeout: timeoutMs }));
}

function complete(outgoing: ClientRequest): Promise<void> {
  return new Promise((resolve, reject) => {
    outgoing.on('response', (incoming) => {
      incoming.on('error', reject);
      incoming.on('end', () => {
        if (incoming.statusCode === 200) {
          resolve();
        } else {
          reject(new Error(`status ${String(incoming.statusCode)}`));
        }
      });
      incoming.resume();
    });
    outgoing.on('timeout', () => outgoing.destroy(Object.assign(new Error(), { code: 'NO_ANSWER' })));
    outgoing.on('error', (error) => {
      reject(Object.assign(error, { isUsedAgain: outgoing.reusedSocket }));
    });
    outgoing.end();
  });
}
