import { Module } from '@nestjs/common';

import { HostsService } from './hosts.service.ts';

@Module({ providers: [HostsService], exports: [HostsService] })
export class AgentsModule {}
