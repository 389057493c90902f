import {
  Inject,
  Module,
  type DynamicModule,
  type OnApplicationShutdown,
  type Provider,
} from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { certificateNetwork, type CertificateNetwork } from '@skep/controlplane/certificates';
import { DEFAULT_EGRESS, OutageFile, type EgressPolicy } from '@skep/controlplane/notifications';
import { ComposeReader } from '@skep/controlplane/stacks';
import { UsageHistory } from '@skep/controlplane/usage-history';
import { processTimers } from '@skep/io/timers';
import type { Clock, RandomBytes, Timers } from '@skep/kernel';
import type { Logger } from 'pino';

import { withScopedView } from './access/scoped-state.ts';
import type { ManagerConfig } from './core/config.ts';
import { Duties, type DutyPorts } from './core/duties.ts';
import { Ids } from './core/ids.ts';
import { LeaderClient } from './core/leader-client.ts';
import * as tokens from './core/tokens.ts';
import type { Database } from './history/database.ts';
import type { Projector } from './history/projector.ts';

/** The dependencies that are created outside of Nest and injected into it. */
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
  /** The build ID of the console that is served, or else of the manager. */
  readonly build: string;
  /** Resource usage recorded before this manager started. Default: empty. */
  readonly usageHistory?: UsageHistory | undefined;
  /** The directory that stores the usage history. Default: it is kept only in memory. */
  readonly usageDir?: string | undefined;
  /** The file that records a loss of quorum. Default: it is kept only in memory. */
  readonly outagePath?: string | undefined;
  /** Default: the real ACME client, DNS and HTTP. */
  readonly certificateNetwork?: CertificateNetwork | undefined;
  /** The hosts that an identity provider may have. Default: all but cloud metadata services. */
  readonly ssoEgress?: EgressPolicy;
  /** Default: a new reader, with a new worker thread. */
  readonly composeReader?: ComposeReader;
}

/** Provides the {@link AppParts} and the services of `core/` to all modules. It starts first and stops last. */
@Module({})
export class PartsModule implements OnApplicationShutdown {
  constructor(@Inject(ComposeReader) private readonly composeReader: ComposeReader) {}

  static with(parts: AppParts): DynamicModule {
    const providers: Provider[] = [
      { provide: tokens.CONTROL_PLANE, useValue: withScopedView(parts.controlPlane) },
      { provide: tokens.UNFILTERED_CONTROL_PLANE, useValue: parts.controlPlane },
      { provide: tokens.CONFIG, useValue: parts.config },
      { provide: tokens.DATABASE, useValue: parts.database },
      { provide: tokens.PROJECTOR, useValue: parts.projector },
      { provide: tokens.CLOCK, useValue: parts.clock },
      { provide: tokens.LOGGER, useValue: parts.logger },
      { provide: tokens.RANDOM_BYTES, useValue: parts.randomBytes },
      { provide: tokens.USAGE_HISTORY, useValue: parts.usageHistory ?? new UsageHistory() },
      { provide: tokens.USAGE_DIR, useValue: parts.usageDir ?? null },
      { provide: tokens.CERTIFICATE_NETWORK, useValue: parts.certificateNetwork ?? certificateNetwork },
      { provide: tokens.SSO_EGRESS, useValue: parts.ssoEgress ?? DEFAULT_EGRESS },
      { provide: tokens.CONSOLE_BUILD, useValue: parts.build },
      { provide: tokens.CONTROLLER_PORTS, inject: [Ids], useFactory: (ids: Ids) => dutyPorts(parts, ids) },
      { provide: ComposeReader, useValue: parts.composeReader ?? new ComposeReader(parts.logger) },
      { provide: OutageFile, useValue: new OutageFile(parts.outagePath, parts.logger) },
      Duties,
      Ids,
      LeaderClient,
    ];
    return { module: PartsModule, global: true, providers, exports: providers };
  }

  /** Runs after the duties have stopped. */
  onApplicationShutdown(): Promise<void> {
    return this.composeReader.close();
  }
}

function dutyPorts({ controlPlane, config, clock, timers, logger }: AppParts, { newId }: Ids): DutyPorts {
  return {
    clock,
    newId,
    timers: timers ?? processTimers,
    log: logger,
    nodeId: controlPlane.nodeId,
    hostname: config.hostname,
    view: (fn) => controlPlane.view(fn),
    update: (context, fn) => controlPlane.update(context, fn),
  };
}
