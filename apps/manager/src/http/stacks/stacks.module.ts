import { Inject, Module } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { StackMoveController, StackRestoreController } from '@skep/controlplane/stacks';

import { AgentsModule } from '../../agents/agents.module.ts';
import { Duties } from '../../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { WebhookReceiver } from '../../forwarding/webhook-receiver.ts';
import { HealthModule } from '../../health/health.module.ts';
import { HistoryModule } from '../../history/history.module.ts';
import { ImageProvenance } from '../../planning/image-provenance.ts';
import { PlanningModule } from '../../planning/planning.module.ts';
import { ServicesModule } from '../services/services.module.ts';
import { gitOpsPortsProvider, gitSyncProvider, templateCatalogProvider } from './git-sync.provider.ts';
import { PreviewsController } from './previews.controller.ts';
import { previewsProvider } from './previews.provider.ts';
import { StackGitController } from './stack-git.controller.ts';
import { StackMovesController } from './stack-move.controller.ts';
import { StackRestoresController } from './stack-restore.controller.ts';
import { StackStopController } from './stack-stop.controller.ts';
import { StacksController } from './stacks.controller.ts';
import { TemplateRepositoriesController } from './template-repositories.controller.ts';
import { WebhookController } from './webhook.controller.ts';

@Module({
  imports: [AgentsModule, HealthModule, HistoryModule, PlanningModule, ServicesModule],
  controllers: [
    PreviewsController,
    StackGitController,
    StackMovesController,
    StackRestoresController,
    StackStopController,
    StacksController,
    TemplateRepositoriesController,
    WebhookController,
  ],
  providers: [
    WebhookReceiver,
    gitOpsPortsProvider,
    gitSyncProvider,
    previewsProvider,
    templateCatalogProvider,
  ],
})
export class StacksModule {
  constructor(
    @Inject(Duties) duties: Duties,
    @Inject(UNFILTERED_CONTROL_PLANE) controlPlane: ControlPlane,
    @Inject(ImageProvenance) provenance: ImageProvenance,
  ) {
    const ports = { ...duties.ports, watch: controlPlane.watch.bind(controlPlane) };
    duties.add(new ControllerLoop(ports, (term) => new StackRestoreController(ports, term)));
    duties.add(new ControllerLoop(ports, (term) => new StackMoveController({ ...ports, provenance }, term)));
  }
}
