import { SwarmError, type Clock } from '@skep/kernel';
import { findProject } from '@skep/orchestrator/core/commands/find-project';

import { decryptCredentials } from '../../cluster/credentials/channel-credentials.ts';
import type { ReadsState } from '../../consensus/state/state-access.ts';
import type { SendJson } from '../../transport/json-request.ts';
import { VaultSession, type VaultValues } from './vault-session.ts';

/** Reads from the Vault server of a project. */
export interface VaultPort {
  /** @throws SwarmError `unavailable` for a fault that can pass, and otherwise an error with a remedy. */
  read(project: string, path: string): Promise<VaultValues>;
  /** Verifies the credential and keeps its token alive. @throws like `read`. */
  authenticate(project: string): Promise<unknown>;
}

type Ports = ReadsState & { readonly send: SendJson; readonly clock: Clock };

/** Keeps one session per project, for as long as its settings are unchanged. */
export class VaultReader implements VaultPort {
  readonly #ports: Ports;
  readonly #sessions = new Map<string, { readonly settings: string; readonly session: VaultSession }>();

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  async read(project: string, path: string): Promise<VaultValues> {
    return this.#sessionOf(project).read(path);
  }

  async authenticate(project: string): Promise<unknown> {
    return this.#sessionOf(project).authenticate();
  }

  #sessionOf(project: string): VaultSession {
    const [vault, cluster] = this.#ports.view(
      (tx) => [findProject(tx, project)?.vault, tx.cluster()] as const,
    );
    if (vault === undefined || cluster === undefined) {
      this.#sessions.delete(project);
      throw new SwarmError(
        'failed_precondition',
        `project ${project} has no Vault server; an administrator can add one with "swarm --project ${project} vault set ADDRESS"`,
      );
    }
    const settings = JSON.stringify(vault);
    const known = this.#sessions.get(project);
    if (known?.settings === settings) {
      return known.session;
    }
    const { token = '' } = decryptCredentials(cluster, vault.encryptedCredential);
    const session = new VaultSession(vault, token, this.#ports);
    this.#sessions.set(project, { settings, session });
    return session;
  }
}
