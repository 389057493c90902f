import type { Client, Operation } from '@skep/contract';
import type { UserRole } from '@skep/model';

import { PASSWORD, ROLES, type ClientLab } from './client-lab.ts';
import type { ReleasedContract } from './released-contract.ts';
import type { Release } from './releases.ts';

export interface SessionOptions {
  readonly lab: ClientLab;
  readonly release: Release;
  readonly contract: ReleasedContract;
  /** Receives `<operation> as <role>` for every call that succeeded. */
  readonly succeeded: Set<string>;
}

/** Reports whether the released contract, with the documented changes since, lets `role` call an operation. */
export function isAllowed({ release, contract }: SessionOptions, role: UserRole, operation: string): boolean {
  const access = contract.ENDPOINTS[operation]?.access ?? '';
  const hasPermission = ['public', 'signed-in', ...contract.ROLE_PERMISSIONS[role]].includes(access);
  return hasPermission && ROLES.indexOf(role) >= ROLES.indexOf(release.raisedRoles[operation] ?? 'viewer');
}

/** The released client with the cookie of a user. Each role has one user, who is named after it. */
export class ContractSession {
  readonly role: UserRole;
  readonly #options: SessionOptions;
  #cookie: string | undefined;

  constructor(options: SessionOptions, role: UserRole) {
    this.role = role;
    this.#options = options;
  }

  /** The client encodes every body as JSON, so the transport sends a binary `body` itself. */
  #clientFor(body: unknown): Client {
    const isBinary = Buffer.isBuffer(body);
    return this.#options.contract.createClient(async (request) => {
      const response = await this.#options.lab.send({
        ...request,
        ...(isBinary ? { body } : {}),
        headers: {
          ...request.headers,
          ...this.headers,
          ...(isBinary ? { 'content-type': 'application/octet-stream' } : {}),
        },
      });
      this.#cookie = response.cookie ?? this.#cookie;
      return response;
    });
  }

  get headers(): Readonly<Record<string, string>> {
    return { 'x-requested-with': 'test', ...(this.#cookie === undefined ? {} : { cookie: this.#cookie }) };
  }

  readonly call: Client['call'] = async (operation, ...input) => {
    const client = this.#clientFor((input[0] as { readonly body?: unknown } | undefined)?.body);
    const response = await client.call(operation, ...input).catch((error: unknown) => {
      if (error instanceof Error) {
        error.message = `${operation} as ${this.role}: ${error.message}`;
      }
      throw error;
    });
    this.#options.succeeded.add(`${operation} as ${this.role}`);
    return response;
  };

  /** Reports whether the release has an operation. */
  has(operation: Operation): boolean {
    return operation in this.#options.contract.ENDPOINTS;
  }

  may(operation: Operation): boolean {
    return isAllowed(this.#options, this.role, operation);
  }

  async signIn(): Promise<void> {
    await this.call('signIn', { body: { username: this.role, password: PASSWORD } });
  }
}
