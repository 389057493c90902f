import { SwarmError, type Clock } from '@skep/kernel';
import {
  imagesOf,
  compareTaskStates,
  isTerminalState,
  originServiceIdOf,
  type Login,
  type RegistryCredentials,
} from '@skep/model';
import { credentialsFor } from '@skep/orchestrator/features/images/credentials';
import type { ReadTx } from '@skep/store';
import type { RpcRequest, RpcResponse } from '@skep/wire';
import type { Logger } from 'pino';

import type { CredentialUse } from './credential-audit.ts';

/** A helper's result is cached for this long, so that concurrent pulls share it. */
const HELPER_CACHE_MS = 30_000;
/** Maximum number of credentials in one request to a node. */
const CREDENTIALS_MAX = 10;

export interface CredentialPorts {
  readonly clock: Clock;
  readonly log: Logger;
  view<T>(fn: (tx: ReadTx) => T): T;
  /** @throws SwarmError if the helper has no credentials. */
  getHelperCredentials(name: string, registry: string): Promise<RegistryCredentials>;
  audit(use: CredentialUse): void;
}

interface CachedCredentials {
  readonly credentials: Promise<RegistryCredentials>;
  readonly untilMs: number;
}

const targetOf = ({ id, registry }: Login): CredentialUse['target'] => ({
  kind: 'registryLogin',
  id,
  name: registry,
});

/** Gives a node the registry credentials that one of its tasks needs, and no others. */
export class CredentialService {
  readonly #ports: CredentialPorts;
  readonly #helperCache = new Map<string, CachedCredentials>();

  constructor(ports: CredentialPorts) {
    this.#ports = ports;
  }

  /**
   * Returns the first credentials for the image that the registry has not rejected.
   * @throws SwarmError `permission_denied` if no task of the node needs the image, or a credential helper's error
   *   if no other credentials are left.
   */
  async nextCredentials(
    request: RpcRequest<'pullCredentials'>,
    nodeId: string,
  ): Promise<RpcResponse<'pullCredentials'>> {
    const logins = this.#loginsOf(nodeId, request);
    const failures: unknown[] = [];
    for (const login of logins) {
      const use = {
        target: targetOf(login),
        sentTo: `node ${nodeId} for ${login.registry}`,
      };
      try {
        const credentials = login.credentials ?? (await this.#fromHelper(login));
        this.#ports.log.debug(
          { nodeId, taskId: request.taskId, loginId: login.id },
          'sent registry credentials',
        );
        this.#ports.audit(use);
        return { t: 'login', login: { id: login.id, credentials } };
      } catch (error) {
        this.#ports.audit({ ...use, error });
        failures.push(error);
      }
    }
    if (failures.length > 0) {
      throw failures[0];
    }
    return { t: 'login' };
  }

  /**
   * Returns all credentials for an image of a service, in the order to try them, for a request to its registry.
   * @throws a credential helper's error if there are no other credentials.
   */
  async credentialsOf(serviceId: string, image: string, project?: string): Promise<RegistryCredentials[]> {
    const logins = this.#ports.view((tx) => credentialsFor(tx, { serviceId, image, project }));
    const found: RegistryCredentials[] = [];
    const failures: unknown[] = [];
    for (const login of logins.slice(0, CREDENTIALS_MAX)) {
      const use = { target: targetOf(login), sentTo: `nodes for a request to ${login.registry}` };
      try {
        found.push(login.credentials ?? (await this.#fromHelper(login)));
        this.#ports.audit(use);
      } catch (error) {
        this.#ports.audit({ ...use, error });
        failures.push(error);
      }
    }
    if (found.length === 0 && failures.length > 0) {
      throw failures[0];
    }
    return found;
  }

  #loginsOf(nodeId: string, { taskId, image, refused }: RpcRequest<'pullCredentials'>): readonly Login[] {
    return this.#ports.view((tx) => {
      const task = tx.get('task', taskId);
      const isNeeded =
        task?.nodeId === nodeId &&
        imagesOf(task.spec.container).some((own) => image === own || image.startsWith(`${own}@sha256:`)) &&
        !isTerminalState(task.status.state) &&
        compareTaskStates(task.desiredState, 'running') <= 0;
      if (!isNeeded) {
        throw new SwarmError('permission_denied', `no task on this node currently needs ${image}`);
      }
      return credentialsFor(tx, { serviceId: originServiceIdOf(task), image }).filter(
        ({ id }) => !refused.includes(id),
      );
    });
  }

  #fromHelper({ helper = '', registry }: Login): Promise<RegistryCredentials> {
    const key = `${helper} ${registry}`;
    const nowMs = this.#ports.clock.monotonicMs();
    const cached = this.#helperCache.get(key);
    if (cached !== undefined && cached.untilMs > nowMs) {
      return cached.credentials;
    }
    const credentials = this.#ports.getHelperCredentials(helper, registry);
    this.#helperCache.set(key, { credentials, untilMs: nowMs + HELPER_CACHE_MS });
    credentials.catch(() => {
      this.#helperCache.delete(key);
    });
    return credentials;
  }
}
