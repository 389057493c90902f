import { Module } from '@nestjs/common';

import { AuthModule } from '../../auth/auth.module.ts';
import { HealthModule } from '../../health/health.module.ts';
import { DockerCertificatesController } from './docker-certificates.controller.ts';
import { DockerGateController } from './docker-gate.controller.ts';
import { DockerListenerController } from './docker-listener.controller.ts';

@Module({
  imports: [AuthModule, HealthModule],
  controllers: [DockerCertificatesController, DockerGateController, DockerListenerController],
})
export class DockerModule {}
