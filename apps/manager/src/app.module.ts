import { Module, type DynamicModule } from '@nestjs/common';
import { APP_FILTER, APP_GUARD, APP_INTERCEPTOR } from '@nestjs/core';

import { AuditModule } from './audit/audit.module.ts';
import { AuthGuard } from './auth/auth.guard.ts';
import { AuthModule } from './auth/auth.module.ts';
import { AuthorizationInterceptor } from './auth/authorization.interceptor.ts';
import { LeaderInterceptor } from './forwarding/leader.interceptor.ts';
import { HistoryModule } from './history/history.module.ts';
import { AccountsModule } from './http/accounts/accounts.module.ts';
import { AuditApiModule } from './http/audit/audit-api.module.ts';
import { AutoscaleModule } from './http/autoscale/autoscale.module.ts';
import { BackupsModule } from './http/backups/backups.module.ts';
import { BuildsModule } from './http/builds/builds.module.ts';
import { CertificatesModule } from './http/certificates/certificates.module.ts';
import { ClusterModule } from './http/cluster/cluster.module.ts';
import { DeploymentsModule } from './http/deployments/deployments.module.ts';
import { DockerModule } from './http/docker/docker.module.ts';
import { DomainsModule } from './http/domains/domains.module.ts';
import { FloatingIpModule } from './http/floating-ip/floating-ip.module.ts';
import { HostsModule } from './http/hosts/hosts.module.ts';
import { NetworksModule } from './http/networks/networks.module.ts';
import { NodesModule } from './http/nodes/nodes.module.ts';
import { NotificationsModule } from './http/notifications/notifications.module.ts';
import { PayloadsModule } from './http/payloads/payloads.module.ts';
import { ProjectsModule } from './http/projects/projects.module.ts';
import { QuotasModule } from './http/quotas/quotas.module.ts';
import { RebalanceModule } from './http/rebalance/rebalance.module.ts';
import { RedeployModule } from './http/redeploy/redeploy.module.ts';
import { RegistriesModule } from './http/registries/registries.module.ts';
import { SecretSourcesModule } from './http/secret-sources/secret-sources.module.ts';
import { ServicesModule } from './http/services/services.module.ts';
import { SsoModule } from './http/sso/sso.module.ts';
import { StacksModule } from './http/stacks/stacks.module.ts';
import { SystemModule } from './http/system/system.module.ts';
import { TasksModule } from './http/tasks/tasks.module.ts';
import { UpgradeModule } from './http/upgrade/upgrade.module.ts';
import { UsageModule } from './http/usage/usage.module.ts';
import { VolumesModule } from './http/volumes/volumes.module.ts';
import { MaskingInterceptor } from './masking/masking.interceptor.ts';
import { PartsModule, type AppParts } from './parts.module.ts';
import { LongListInterceptor } from './request/long-list.interceptor.ts';
import { ProblemFilter } from './request/problem.filter.ts';
import { WebSocketModule } from './ws/ws.module.ts';

/** The root module. The order of the imports does not matter, because the routes of different modules never overlap. */
@Module({
  imports: [
    AccountsModule,
    AuditApiModule,
    AuditModule,
    AuthModule,
    BackupsModule,
    BuildsModule,
    CertificatesModule,
    ClusterModule,
    DeploymentsModule,
    DockerModule,
    DomainsModule,
    FloatingIpModule,
    HistoryModule,
    HostsModule,
    NetworksModule,
    NodesModule,
    NotificationsModule,
    PayloadsModule,
    ProjectsModule,
    RedeployModule,
    AutoscaleModule,
    QuotasModule,
    SecretSourcesModule,
    RebalanceModule,
    RegistriesModule,
    ServicesModule,
    SsoModule,
    StacksModule,
    SystemModule,
    TasksModule,
    UpgradeModule,
    UsageModule,
    VolumesModule,
    WebSocketModule,
  ],
  providers: [
    { provide: APP_GUARD, useClass: AuthGuard },
    // Must be first, so that it also sees responses relayed from the leader.
    { provide: APP_INTERCEPTOR, useClass: MaskingInterceptor },
    { provide: APP_INTERCEPTOR, useClass: LeaderInterceptor },
    { provide: APP_INTERCEPTOR, useClass: LongListInterceptor },
    // Must be last: nothing may await between this check and the handler.
    { provide: APP_INTERCEPTOR, useClass: AuthorizationInterceptor },
    { provide: APP_FILTER, useClass: ProblemFilter },
  ],
})
export class AppModule {
  static with(parts: AppParts): DynamicModule {
    return { module: AppModule, imports: [PartsModule.with(parts)] };
  }
}
