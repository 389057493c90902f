import { errorMessage } from '@skep/kernel';
import { latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import type { AppliedEntry } from '@skep/store';

import { ControllerLoop, type ControllerPorts } from '../../consensus/leadership/controller.ts';
import type { PackageStore } from './package-store.ts';
import { UpgradeController, isActive, type UpgradeControllerPorts } from './upgrade-controller.ts';
import { UpgradeServer } from './upgrade-server.ts';

export interface UpgradePorts extends UpgradeControllerPorts, ControllerPorts {
  readonly packages: Pick<PackageStore, 'find' | 'read' | 'clear'>;
  /** Copies the missing packages from other managers. */
  copyPackages(): Promise<void>;
  leaderAddr(): string | undefined;
}

/** A manager's part in cluster upgrades: the leader's controller, the server, and the lifetime of the packages. */
export class UpgradeService {
  readonly loop: ControllerLoop<UpgradeController>;
  readonly server: UpgradeServer;
  readonly #ports: UpgradePorts;

  constructor(ports: UpgradePorts) {
    this.#ports = ports;
    const copyPackages = (): void => this.#copyPackages();
    this.loop = new ControllerLoop(ports, () => new UpgradeController(ports, copyPackages));
    this.server = new UpgradeServer({ ...ports, controller: () => this.loop.current });
  }

  /** Every manager keeps the packages until the upgrade ends, because any of them may become the leader. */
  onApplied({ events }: AppliedEntry): void {
    if (events.some(({ kind }) => kind === 'upgrade')) {
      const upgrade = this.#ports.view(latestUpgrade);
      if (upgrade !== undefined && !isActive(upgrade)) {
        this.#ports.packages.clear();
      } else {
        this.#copyPackages();
      }
    }
  }

  #copyPackages(): void {
    this.#ports.copyPackages().catch((error: unknown) => {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to copy the upgrade packages');
    });
  }
}
