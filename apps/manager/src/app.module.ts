import { Module, type DynamicModule, type Provider } from '@nestjs/common';
import { APP_FILTER, APP_GUARD, APP_INTERCEPTOR } from '@nestjs/core';
import { type ControlPlane } from '@skep/controlplane';
import { ComposeReader } from '@skep/controlplane/stacks';
import { UsageHistory } from '@skep/controlplane/usage-history';
import { processTimers } from '@skep/io/timers';
import type { Clock, RandomBytes, Timers } from '@skep/kernel';
import type { Logger } from 'pino';

import { AuthGuard } from './auth/auth.guard.ts';
import { Authenticator } from './auth/authenticator.ts';
import { PasswordLinks } from './auth/password-links.ts';
import { PasswordHasher } from './auth/password.ts';
import { SessionKeeper } from './auth/session-keeper.ts';
import { SessionService } from './auth/session.service.ts';
import { SetupService } from './auth/setup.service.ts';
import { SignInThrottle } from './auth/sign-in-throttle.ts';
import { StandingInterceptor } from './auth/standing.interceptor.ts';
import { BackupHost } from './http/backups/backup-host.ts';
import { AuditNotes } from './audit/audit-notes.ts';
import { FailureAudit } from './audit/failure-audit.ts';
import { Duties } from './core/duties.ts';
import { Ids } from './core/ids.ts';
import { LeaderDoor } from './core/leader-gate.ts';
import { LeaderInterceptor } from './forwarding/leader.interceptor.ts';
import { notificationsProvider } from './http/notifications/notifications.provider.ts';
import { usageProvider } from './http/usage/usage.provider.ts';
import { LongListInterceptor } from './request/long-list.interceptor.ts';
import { ProblemFilter } from './request/problem.filter.ts';
import { Writer } from './audit/writer.ts';
import type { ManagerConfig } from './core/config.ts';
import type { Database } from './history/database.ts';
import { HistoryReader } from './history/history-reader.ts';
import { HistorySaver } from './history/history-saver.ts';
import type { Projector } from './history/projector.ts';
import { UsageHours } from './history/usage-hours.ts';
import { BackupsController } from './http/backups/backups.controller.ts';
import { ClusterController } from './http/cluster/cluster.controller.ts';
import { RaftReporter } from './health/raft-reporter.ts';
import { RecoveryController } from './http/backups/recovery.controller.ts';
import { HistoryController } from './history/history.controller.ts';
import { ContainersController } from './http/hosts/containers.controller.ts';
import { HostsService } from './agents/hosts.service.ts';
import { ImagesController } from './http/hosts/images.controller.ts';
import { PruneController } from './http/hosts/prune.controller.ts';
import { VolumesController } from './http/hosts/volumes.controller.ts';
import { PlacementsController } from './http/volumes/placements.controller.ts';
import { RestoresController } from './http/volumes/restores.controller.ts';
import { TransfersController } from './http/volumes/transfers.controller.ts';
import { NetworksController } from './http/networks/networks.controller.ts';
import { ExplainController } from './http/tasks/explain.controller.ts';
import { NodesController } from './http/nodes/nodes.controller.ts';
import { NodesService } from './http/nodes/nodes.service.ts';
import { NotificationsController } from './http/notifications/notifications.controller.ts';
import { PayloadsController } from './http/payloads/payloads.controller.ts';
import { PayloadsService } from './http/payloads/payloads.service.ts';
import { ComparisonsService } from './http/payloads/comparisons.service.ts';
import { RotationsService } from './http/payloads/rotations.service.ts';
import { ReleasedNamesInterceptor } from './released-names.interceptor.ts';
import { RegistriesController } from './http/registries/registries.controller.ts';
import { ServicesController } from './http/services/services.controller.ts';
import { ImagePins } from './planning/image-pins.ts';
import { NewerImages } from './http/services/newer-images.ts';
import { PastImages } from './http/services/past-images.ts';
import { ServiceTexts } from './http/services/service-texts.ts';
import { ServicesService } from './http/services/services.service.ts';
import { SessionController } from './http/accounts/session.controller.ts';
import { StackGitController } from './http/stacks/stack-git.controller.ts';
import { StackGitService } from './http/stacks/stack-git.service.ts';
import { StacksController } from './http/stacks/stacks.controller.ts';
import { stackProviders } from './http/stacks/git-sync.provider.ts';
import { WebhookController } from './http/stacks/webhook.controller.ts';
import { HealthService } from './health/health.service.ts';
import { MetricsService } from './http/system/metrics.service.ts';
import { SystemController } from './http/system/system.controller.ts';
import { TasksController } from './http/tasks/tasks.controller.ts';
import { TokensController } from './http/accounts/tokens.controller.ts';
import { TokensService } from './http/accounts/tokens.service.ts';
import { UPGRADE_TAKEOVER } from './http/upgrade/upgrade-takeover.ts';
import { UpgradeController } from './http/upgrade/upgrade.controller.ts';
import { UsageController } from './http/usage/usage.controller.ts';
import { UsageHistoryService } from './http/usage/usage-history.service.ts';
import { UsageAnnotations } from './http/usage/usage-annotations.ts';
import { UsageMetricsService } from './http/system/usage-metrics.service.ts';
import { UsersController } from './http/accounts/users.controller.ts';
import { UsersService } from './http/accounts/users.service.ts';
import { MaskingInterceptor } from './masking/masking.interceptor.ts';
import {
  CLOCK,
  CONFIG,
  CONSOLE_BUILD,
  CONTROLLER_PORTS,
  CONTROL_PLANE,
  DATABASE,
  LOGGER,
  PROJECTOR,
  RANDOM_BYTES,
  USAGE_HISTORY,
} from './core/tokens.ts';
import { ContainerExecGateway } from './ws/container-exec.gateway.ts';
import { ContainerLogsGateway } from './ws/container-logs.gateway.ts';
import { ExecAuditor } from './ws/exec-auditor.ts';
import { ExecGateway } from './ws/exec.gateway.ts';
import { LogCollector } from './ws/log-collector.ts';
import { LogSources } from './ws/log-sources.ts';
import { LogsGateway } from './ws/logs.gateway.ts';
import { OpenSockets } from './ws/open-sockets.ts';
import { SocketAdapter } from './ws/socket-adapter.ts';
import { StateFeed } from './ws/state-feed.ts';
import { StreamGateway } from './ws/stream.gateway.ts';

/** What is made outside of Nest and given to it. */
export interface AppParts {
  readonly controlPlane: ControlPlane;
  readonly config: ManagerConfig;
  readonly database: Database;
  readonly projector: Projector;
  readonly clock: Clock;
  /** Timers of the background controllers. Default: those of the process. */
  readonly timers?: Timers | undefined;
  readonly logger: Logger;
  readonly randomBytes: RandomBytes;
  /** Build of the console that is served, or of the manager. */
  readonly build: string;
  /** What was used before this manager started; nothing when left out. */
  readonly usageHistory?: UsageHistory | undefined;
  /** Default: a new reader, with a new worker thread. */
  readonly composeReader?: ComposeReader;
}

/** Every controller; a test checks that together they handle the whole table of the contract. */
export const CONTROLLERS = [
  BackupsController,
  ClusterController,
  RecoveryController,
  HistoryController,
  ContainersController,
  ImagesController,
  PruneController,
  VolumesController,
  PlacementsController,
  TransfersController,
  RestoresController,
  NetworksController,
  NodesController,
  NotificationsController,
  PayloadsController,
  RegistriesController,
  ServicesController,
  SessionController,
  StackGitController,
  StacksController,
  SystemController,
  TasksController,
  ExplainController,
  TokensController,
  UpgradeController,
  UsageController,
  UsersController,
  WebhookController,
];

const SERVICES: Provider[] = [
  AuditNotes,
  Authenticator,
  BackupHost,
  ContainerExecGateway,
  ContainerLogsGateway,
  Duties,
  ExecAuditor,
  ExecGateway,
  FailureAudit,
  HealthService,
  HistoryReader,
  HistorySaver,
  HostsService,
  Ids,
  LeaderDoor,
  LogCollector,
  LogSources,
  LogsGateway,
  MetricsService,
  NodesService,
  notificationsProvider,
  OpenSockets,
  PasswordHasher,
  PasswordLinks,
  PayloadsService,
  ComparisonsService,
  RotationsService,
  RaftReporter,
  ImagePins,
  NewerImages,
  PastImages,
  ServiceTexts,
  ServicesService,
  SessionKeeper,
  SessionService,
  SetupService,
  SignInThrottle,
  SocketAdapter,
  StackGitService,
  ...stackProviders,
  StateFeed,
  StreamGateway,
  TokensService,
  UPGRADE_TAKEOVER,
  UsageHistoryService,
  UsageHours,
  usageProvider,
  UsageAnnotations,
  UsageMetricsService,
  UsersService,
  Writer,
];

@Module({})
export class AppModule {
  static with(parts: AppParts): DynamicModule {
    return {
      module: AppModule,
      controllers: CONTROLLERS,
      providers: [
        { provide: CONTROL_PLANE, useValue: parts.controlPlane },
        { provide: CONFIG, useValue: parts.config },
        { provide: DATABASE, useValue: parts.database },
        { provide: PROJECTOR, useValue: parts.projector },
        { provide: CLOCK, useValue: parts.clock },
        {
          provide: CONTROLLER_PORTS,
          useValue: { clock: parts.clock, timers: parts.timers ?? processTimers, log: parts.logger },
        },
        { provide: LOGGER, useValue: parts.logger },
        { provide: RANDOM_BYTES, useValue: parts.randomBytes },
        { provide: USAGE_HISTORY, useValue: parts.usageHistory ?? new UsageHistory() },
        { provide: ComposeReader, useValue: parts.composeReader ?? new ComposeReader(parts.logger) },
        { provide: CONSOLE_BUILD, useValue: parts.build },
        { provide: APP_GUARD, useClass: AuthGuard },
        // Always the first, so that it also sees responses relayed from the leader.
        { provide: APP_INTERCEPTOR, useClass: ReleasedNamesInterceptor },
        { provide: APP_INTERCEPTOR, useClass: MaskingInterceptor },
        { provide: APP_INTERCEPTOR, useClass: LeaderInterceptor },
        { provide: APP_INTERCEPTOR, useClass: LongListInterceptor },
        // Always the last: nothing may wait between it and the handler.
        { provide: APP_INTERCEPTOR, useClass: StandingInterceptor },
        { provide: APP_FILTER, useClass: ProblemFilter },
        ...SERVICES,
      ],
    };
  }
}
