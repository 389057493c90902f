import { existsSync } from 'node:fs';

import { UPGRADE_LABEL, type UpgradeMethod } from '@skep/model';
import type { RpcClient } from '@skep/wire';
import type { Logger } from 'pino';

import { detectInstallMethod } from './install-method.ts';
import { Installer } from './installer.ts';
import { UpgradeFollower } from './upgrade-follower.ts';

export interface HostUpgradeOptions {
  /** A directory that only root can access. */
  readonly folder: string;
  readonly command: string | undefined;
  /** The path of the running program. */
  readonly program: string;
  readonly isService: boolean;
  readonly client: RpcClient;
  readonly log: Logger;
}

/** This host's part in a cluster upgrade. Inactive if the host has no supported installation method. */
export class HostUpgrade {
  readonly #method: UpgradeMethod | undefined;
  readonly #follower: UpgradeFollower | undefined;

  constructor(options: HostUpgradeOptions) {
    const { folder, client, log } = options;
    const means = detectInstallMethod(options, existsSync);
    this.#method = means;
    this.#follower =
      means === undefined
        ? undefined
        : new UpgradeFollower({
            folder,
            installer: new Installer({ ...options, means }),
            connect: () => client.connect(),
            log,
          });
  }

  /** Node labels that report the installation method to the managers. */
  get labels(): Readonly<Record<string, string>> {
    return this.#method === undefined ? {} : { [UPGRADE_LABEL]: this.#method };
  }

  trigger(): void {
    this.#follower?.trigger();
  }

  stop(): void {
    this.#follower?.stop();
  }
}
