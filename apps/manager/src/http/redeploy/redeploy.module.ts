import { Inject, Module } from '@nestjs/common';

import { ControllerLoop } from '@skep/controlplane';
import { ImageWatchController } from '@skep/controlplane/redeploy';

import { AgentsModule } from '../../agents/agents.module.ts';
import { Duties } from '../../core/duties.ts';
import { WebhookReceiver } from '../../forwarding/webhook-receiver.ts';
import { PlanningModule } from '../../planning/planning.module.ts';
import { RedeployController } from './redeploy.controller.ts';
import { ServiceWebhookController } from './service-webhook.controller.ts';
import { TagResolver } from './tag-resolver.ts';
import { WebhookDeployer } from './webhook-deployer.ts';

/** Serves the redeploy webhooks of services, and runs the image watch. */
@Module({
  imports: [AgentsModule, PlanningModule],
  controllers: [RedeployController, ServiceWebhookController],
  providers: [TagResolver, WebhookDeployer, WebhookReceiver],
})
export class RedeployModule {
  constructor(@Inject(Duties) duties: Duties, @Inject(TagResolver) images: TagResolver) {
    const ports = { ...duties.ports, images, random: Math.random };
    duties.add(new ControllerLoop(ports, (term) => new ImageWatchController(ports, term)));
  }
}
