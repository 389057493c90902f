import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { Logger } from 'pino';

import type { ControlPlane } from '@skep/controlplane';
import { processTimers } from '@skep/io/timers';
import { errorMessage, every, type Clock } from '@skep/kernel';
import type { StackGit } from '@skep/model';

import { Ids } from '../../../../apps/manager/src/core/ids.ts';
import type { ManagerConfig } from '../../../../apps/manager/src/core/config.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, LOGGER } from '../../../../apps/manager/src/core/tokens.ts';
import { GitDeployer } from './git-deployer.ts';
import { callerFor } from '../../../../apps/manager/src/http/stacks/git-authorizer.ts';
import { nextLookMs } from './poll-schedule.ts';

/** How often the leader sees whether a look is due. */
const TICK_MS = 2000;
const LOOK_MS = 60_000;
/** Looks at a time: each is a git of its own. */
const LOOKS_MAX = 4;

/** Looks at the repositories that stacks follow when it is time, and deploys with the rights of those who set that up. */
@Injectable()
export class GitWatch implements OnApplicationBootstrap, OnApplicationShutdown {
  #stopTimer: (() => void) | undefined;
  #looks = 0;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(GitDeployer) private readonly deployer: GitDeployer,
  ) {}

  onApplicationBootstrap(): void {
    this.#stopTimer = every(processTimers, TICK_MS, () => {
      this.tick();
    });
  }

  onApplicationShutdown(): void {
    this.#stopTimer?.();
  }

  /** A webhook called: its stack is looked at soon, however often it calls. */
  ask(name: string): void {
    this.deployer.remember(name, { isAsked: true });
    this.tick();
  }

  /** Begins the looks that are due. */
  tick(): void {
    const { isLeader, isReady } = this.controlPlane.status();
    if (!isLeader) {
      this.deployer.forgetAll();
      return;
    }
    if (!isReady) {
      return;
    }
    const nowMs = this.clock.nowMs();
    for (const { name, git } of this.controlPlane.view((tx) => tx.list('stack'))) {
      const dueMs = git === undefined ? undefined : nextLookMs(git, this.deployer.memoryOf(name));
      const isDue = dueMs !== undefined && dueMs <= nowMs && !this.deployer.isBusy(name);
      if (git !== undefined && isDue && this.#looks < LOOKS_MAX) {
        void this.#look(name, git);
      }
    }
  }

  async #look(name: string, { owner }: StackGit): Promise<void> {
    this.#looks += 1;
    try {
      const caller = callerFor(owner, this.config.hostname, this.ids.newId());
      const deployed = await this.deployer.deploy({ name, caller, limitMs: LOOK_MS, isPoll: true });
      if (deployed !== undefined) {
        this.logger.info({ stack: name, revision: deployed.item.revision }, 'stack deployed from git');
      }
    } catch (error) {
      this.logger.warn({ stack: name, reason: errorMessage(error) }, 'git sync failed');
    } finally {
      this.#looks -= 1;
    }
  }
}
