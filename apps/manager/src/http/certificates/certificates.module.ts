import { Module } from '@nestjs/common';

import { CertificateSettingsController } from './certificate-settings.controller.ts';
import { CertificatesController } from './certificates.controller.ts';
import { certificatesProvider } from './certificates.provider.ts';

@Module({
  controllers: [CertificatesController, CertificateSettingsController],
  providers: [certificatesProvider],
})
export class CertificatesModule {}
