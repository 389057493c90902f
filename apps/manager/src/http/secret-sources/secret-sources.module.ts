import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { PlanningModule } from '../../planning/planning.module.ts';
import { SopsKeysController } from './sops-keys.controller.ts';
import { VaultController } from './vault.controller.ts';

@Module({ imports: [HealthModule, PlanningModule], controllers: [SopsKeysController, VaultController] })
export class SecretSourcesModule {}
