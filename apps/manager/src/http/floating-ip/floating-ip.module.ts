import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { FloatingIpController } from './floating-ip.controller.ts';
import { FloatingIpService } from './floating-ip.service.ts';

@Module({ imports: [HealthModule], controllers: [FloatingIpController], providers: [FloatingIpService] })
export class FloatingIpModule {}
