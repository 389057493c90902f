import { Controller, Inject } from '@nestjs/common';

import type { BootstrapView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';

import { SetupService } from '../../auth/setup.service.ts';
import { BUILD, type ManagerConfig } from '../../core/config.ts';
import { LeaderClient } from '../../core/leader-client.ts';
import { CONFIG, CONTROL_PLANE } from '../../core/tokens.ts';
import { Handles } from '../../request/endpoint.decorator.ts';

/** Serves what the console needs before a sign-in. The response is public. */
@Controller()
export class BootstrapController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(SetupService) private readonly setup: SetupService,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
  ) {}

  @Handles('getBootstrap')
  getBootstrap(): BootstrapView {
    const ssoName = this.controlPlane.view((tx) => tx.cluster()?.sso?.displayName);
    return {
      state: this.setup.isSetUp() ? 'ready' : 'setup',
      build: BUILD,
      clusterName: this.controlPlane.view((tx) => tx.cluster()?.spec.name) ?? '',
      nodeName: this.config.hostname,
      ...(ssoName === undefined ? {} : { ssoName }),
      ...(this.leader.hasLeader() ? {} : { isFrozen: true }),
    };
  }
}
