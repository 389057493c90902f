import { setImmediate } from 'node:timers/promises';

import { Inject, Module } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { sourceMigration } from '@skep/controlplane/migrations';
import {
  ComposeReader,
  ServicePlanner,
  StackDeployer,
  ReleaseController,
  type StackAuthorizer,
  type StackPorts,
} from '@skep/controlplane/stacks';
import { VaultReader, sendJson } from '@skep/controlplane/vault';
import { Mutex } from '@skep/io/concurrency';
import type { WatchOptions } from '@skep/store';

import { authorize } from '../access/authorization.ts';
import { assertHostPermissions, hostFindings } from '../access/host-permissions.ts';
import { localPrincipal } from '../access/principal.ts';
import { assertChangesInScope } from '../access/project-guard.ts';
import { AgentsModule } from '../agents/agents.module.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { auditedSend } from '../audit/audited-send.ts';
import { Writer } from '../audit/writer.ts';
import { Duties } from '../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { HistoryReader } from '../history/history-reader.ts';
import { HistoryModule } from '../history/history.module.ts';
import { isMaskedFor, withCurrentValues } from '../masking/mask.ts';
import type { Caller } from '../request/request-context.ts';
import { ImagePins } from './image-pins.ts';
import { ImageProvenance } from './image-provenance.ts';
import { RegistryQueries } from './registry-queries.ts';

type Ports = StackPorts<Caller>;
type Dependencies = [ControlPlane, Duties, ComposeReader, HistoryReader, ImagePins, Writer, VaultReader];

const PORTS = Symbol('StackPorts');

const authorizer: StackAuthorizer<Caller> = {
  assertMayDeploy: (tx, { principal }) => {
    authorize(tx, principal, { access: 'stack.write', nowMs: tx.nowMs });
  },
  assertHostPermissions: (tx, { principal }, before) => {
    assertHostPermissions(tx, principal, before);
    assertChangesInScope(tx, principal);
  },
  reviewHostAccess: (tx, { principal }, before, positions) => {
    // A plan must not show what its caller may not change.
    assertChangesInScope(tx, principal);
    return hostFindings(tx, before, principal, positions);
  },
  maskFor: (tx, { principal }) => (isMaskedFor(tx, principal.role) ? withCurrentValues : undefined),
};

function stackPorts(
  ...[controlPlane, { ports }, compose, history, images, writer, vault]: Dependencies
): Ports {
  const appliedRev = (): number => controlPlane.appliedRev();
  const waiting = new Mutex();
  const yieldToEventLoop = (): Promise<void> => waiting.run(() => setImmediate());
  return { ...ports, appliedRev, yieldToEventLoop, compose, history, images, writer, vault, authorizer };
}

/** An automatic rollback restores a revision that was authorized at its deploy, as that of a single service does. */
export function systemCaller({ hostname, newId }: Duties['ports']): Caller {
  const principal = { ...localPrincipal(hostname, 'system'), id: 'system', name: 'system' };
  return {
    principal,
    actor: { name: 'system', from: hostname, via: 'system' },
    requestId: newId(),
    access: 'stack.write',
  };
}

/** Connects the planners of the control plane to authorization, the audit log and the history. */
@Module({
  imports: [AgentsModule, HistoryModule],
  providers: [
    ImagePins,
    ImageProvenance,
    RegistryQueries,
    {
      provide: VaultReader,
      inject: [Duties, AuditLog],
      useFactory: ({ ports }: Duties, audit: AuditLog) =>
        new VaultReader({
          ...ports,
          send: auditedSend(sendJson, 'vault', (use) => audit.recordRepeatedCredentialUse(use)),
        }),
    },
    {
      provide: PORTS,
      inject: [
        UNFILTERED_CONTROL_PLANE,
        Duties,
        ComposeReader,
        HistoryReader,
        ImagePins,
        Writer,
        VaultReader,
      ],
      useFactory: stackPorts,
    },
    { provide: StackDeployer, inject: [PORTS], useFactory: (ports: Ports) => new StackDeployer(ports) },
    { provide: ServicePlanner, inject: [PORTS], useFactory: (ports: Ports) => new ServicePlanner(ports) },
  ],
  exports: [ImagePins, ImageProvenance, RegistryQueries, ServicePlanner, StackDeployer, VaultReader],
})
export class PlanningModule {
  constructor(
    @Inject(Duties) duties: Duties,
    @Inject(ComposeReader) compose: ComposeReader,
    @Inject(StackDeployer) stacks: StackDeployer<Caller>,
    @Inject(UNFILTERED_CONTROL_PLANE) controlPlane: ControlPlane,
  ) {
    duties.add(sourceMigration({ ...duties.ports, compose }));
    const ports = {
      ...duties.ports,
      stacks,
      watch: (options: WatchOptions) => controlPlane.watch(options),
      systemCaller: () => systemCaller(duties.ports),
    };
    duties.add(new ControllerLoop(ports, (term) => new ReleaseController(ports, term)));
  }
}
