import type { Client } from '@skep/contract';

import type { ClientLab } from './client-lab.ts';
import type { ReleasedContract } from './released-contract.ts';

/** The released client, with the session cookie of its last sign-in. */
export class ContractSession {
  readonly call: Client['call'];
  #cookie: string | undefined;

  constructor(lab: ClientLab, contract: ReleasedContract) {
    const client = contract.createClient(async (request) => {
      const response = await lab.send({ ...request, headers: { ...request.headers, ...this.headers } });
      this.#cookie = response.cookie ?? this.#cookie;
      return response;
    });
    this.call = (operation, ...input) => client.call(operation, ...input);
  }

  get headers(): Readonly<Record<string, string>> {
    return { 'x-requested-with': 'test', ...(this.#cookie === undefined ? {} : { cookie: this.#cookie }) };
  }
}
