import { Module } from '@nestjs/common';

import { HealthService } from './health.service.ts';
import { RaftReporter } from './raft-reporter.ts';

@Module({ providers: [HealthService, RaftReporter], exports: [HealthService, RaftReporter] })
export class HealthModule {}
