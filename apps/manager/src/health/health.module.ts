import { Module } from '@nestjs/common';

import { FindingsService } from './findings.service.ts';
import { HealthService } from './health.service.ts';
import { ManagerReports } from './manager-reports.ts';
import { RaftReporter } from './raft-reporter.ts';

@Module({
  providers: [FindingsService, ManagerReports, HealthService, RaftReporter],
  exports: [FindingsService, ManagerReports, HealthService, RaftReporter],
})
export class HealthModule {}
