import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { HealthModule } from '../../health/health.module.ts';
import { CertificateSettingsController } from './certificate-settings.controller.ts';
import { CertificatesController } from './certificates.controller.ts';
import { certificatesProvider } from './certificates.provider.ts';

@Module({
  imports: [AgentsModule, HealthModule],
  controllers: [CertificatesController, CertificateSettingsController],
  providers: [certificatesProvider],
})
export class CertificatesModule {}
