import { existsSync } from 'node:fs';

import { UPGRADE_LABEL, type UpgradeMeans } from '@skep/model';
import type { RpcClient } from '@skep/wire';
import type { Logger } from 'pino';

import { Installer } from './installer.ts';
import { meansOfUpgrade } from './means.ts';
import { UpgradeFollower } from './upgrade-follower.ts';

export interface HostUpgradeOptions {
  /** Of root alone. */
  readonly folder: string;
  /** The setting `upgrade-command`. */
  readonly command: string | undefined;
  /** The file that runs. */
  readonly program: string;
  readonly isService: boolean;
  readonly client: RpcClient;
  readonly log: Logger;
}

/** What this host can do for an upgrade of its cluster. */
export class HostUpgrade {
  readonly #means: UpgradeMeans | undefined;
  readonly #follower: UpgradeFollower | undefined;

  constructor(options: HostUpgradeOptions) {
    const { folder, client, log } = options;
    const means = meansOfUpgrade(options, existsSync);
    this.#means = means;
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

  /** Tells the managers by what means they may upgrade this host. */
  get labels(): Readonly<Record<string, string>> {
    return this.#means === undefined ? {} : { [UPGRADE_LABEL]: this.#means };
  }

  call(): void {
    this.#follower?.call();
  }

  stop(): void {
    this.#follower?.stop();
  }
}
