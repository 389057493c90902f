import type { Client } from '@skep/contract';

/** Returns a client that sends each distinct request once, so that independent checks share their reads. */
export function cachingClient(client: Client): Client {
  const responses = new Map<string, Promise<unknown>>();
  return {
    call(operation, ...input) {
      const key = JSON.stringify([operation, input]);
      const response = responses.get(key) ?? client.call(operation, ...input);
      responses.set(key, response);
      return response as Promise<never>;
    },
  };
}
