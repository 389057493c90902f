import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { openStorage } from '@skep/controlplane/backups';
import type { Clock } from '@skep/kernel';

import type { ManagerConfig } from '../../core/config.ts';
import { CLOCK, CONFIG, UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { checkHistory } from '../../history/history-copy.ts';
import { HistorySaver } from '../../history/history-saver.ts';

/** Gives the control plane's backup loop its storage and the history database, which starts after the control plane. */
@Injectable()
export class BackupHost implements OnApplicationBootstrap, OnApplicationShutdown {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(HistorySaver) private readonly history: HistorySaver,
  ) {}

  onApplicationBootstrap(): void {
    const { nodeId, backups } = this.controlPlane;
    const writer = { nodeId, hostname: this.config.hostname, nowMs: () => this.clock.nowMs() };
    backups.setHost({
      openStorage: (place, options) => openStorage(place, { ...writer, ...options }),
      copyHistory: () => this.history.copy(),
      checkHistory,
    });
  }

  onApplicationShutdown(): void {
    this.controlPlane.backups.setHost(undefined);
  }
}
