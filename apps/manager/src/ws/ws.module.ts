import { Module } from '@nestjs/common';

import { AgentsModule } from '../agents/agents.module.ts';
import { AuthModule } from '../auth/auth.module.ts';
import { HealthModule } from '../health/health.module.ts';
import { ContainerExecGateway } from './container-exec.gateway.ts';
import { ContainerLogsGateway } from './container-logs.gateway.ts';
import { EndedTasks } from './ended-tasks.ts';
import { ExecAuditor } from './exec-auditor.ts';
import { ExecGateway } from './exec.gateway.ts';
import { LogCollector } from './log-collector.ts';
import { LogSources } from './log-sources.ts';
import { LogsGateway } from './logs.gateway.ts';
import { OpenSockets } from './open-sockets.ts';
import { PortForwardGateway } from './port-forward.gateway.ts';
import { RunGateway } from './run.gateway.ts';
import { SocketAdapter } from './socket-adapter.ts';
import { StateFeed } from './state-feed.ts';
import { StreamGateway } from './stream.gateway.ts';

@Module({
  imports: [AgentsModule, AuthModule, HealthModule],
  providers: [
    ContainerExecGateway,
    ContainerLogsGateway,
    EndedTasks,
    ExecAuditor,
    ExecGateway,
    LogCollector,
    LogSources,
    LogsGateway,
    OpenSockets,
    PortForwardGateway,
    RunGateway,
    SocketAdapter,
    StateFeed,
    StreamGateway,
  ],
  exports: [EndedTasks, ExecAuditor, LogCollector, SocketAdapter],
})
export class WebSocketModule {}
