import { request, type Agent } from 'node:http';

interface Failure extends Error {
  readonly code?: string;
  readonly isUsedAgain?: boolean;
}

/** Returns the key under which an error is counted. */
export const causeOf = (error: unknown): string =>
  (error as Failure).code ?? (error instanceof Error ? error.message : String(error));

/** Requests port 8080 of a host. Rejects on a status other than 200 or on any failure that a client would see. */
export async function askWeb(host: string, agent: Agent | false, patienceMs: number): Promise<void> {
  try {
    await askOnce(host, agent, patienceMs);
  } catch (error) {
    // The server may close a keep-alive connection just as it is reused. HTTP clients retry once in that case.
    if ((error as Failure).isUsedAgain !== true || causeOf(error) !== 'ECONNRESET') {
      throw error;
    }
    await askOnce(host, false, patienceMs);
  }
}

function askOnce(host: string, agent: Agent | false, patienceMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ host, port: 8080, agent, timeout: patienceMs }, (incoming) => {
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
