import { Module } from '@nestjs/common';

import { BuildsService } from './builds.service.ts';
import { HostsService } from './hosts.service.ts';

@Module({ providers: [BuildsService, HostsService], exports: [BuildsService, HostsService] })
export class AgentsModule {}
