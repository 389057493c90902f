import type { Provider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane, type ControllerPorts } from '@skep/controlplane';
import { GitRepository, GitSyncController, type GitOpsPorts } from '@skep/controlplane/gitops';
import {
  ComposeReader,
  ServicePlanner,
  StackDeployer,
  sourceMigration,
  type StackAuthorizer,
  type StackPorts,
} from '@skep/controlplane/stacks';
import { defined, errorMessage } from '@skep/kernel';

import { hostRemarks, withinHostRights } from '../../access/host-rights.ts';
import { assertStanding } from '../../access/standing.ts';
import { AuditNotes } from '../../audit/audit-notes.ts';
import { Writer } from '../../audit/writer.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Duties } from '../../core/duties.ts';
import { Ids } from '../../core/ids.ts';
import { CONFIG, CONTROLLER_PORTS, CONTROL_PLANE } from '../../core/tokens.ts';
import { HistoryReader } from '../../history/history-reader.ts';
import { isMaskedFor, withCurrentValues } from '../../masking/mask.ts';
import type { Caller } from '../../request/request-context.ts';
import { ImagePins } from '../../planning/image-pins.ts';
import { addressCheck, callerFor } from './git-authorizer.ts';

const STACK_PORTS = Symbol('StackPorts');
export const GIT_SYNC = Symbol('GitSync');
export type GitSync = ControllerLoop<GitSyncController<Caller>>;

const authorizer: StackAuthorizer<Caller> = {
  assertMayDeploy: (tx, { principal }) => {
    assertStanding(tx, principal, { access: 'stack.write', nowMs: tx.nowMs });
  },
  withinHostRights: (tx, { principal }, change) => withinHostRights(tx, principal.role, change),
  reviewHostAccess: (tx, { principal: { role } }, before, places) => {
    const { warnings, blockers } = hostRemarks(tx, defined({ before, role, places }));
    return { warnings: [...warnings], blockers: [...blockers] };
  },
  maskFor: (tx, { principal }) => (isMaskedFor(tx, principal.role) ? withCurrentValues : undefined),
};

function stackPorts(
  ...[controlPlane, { newId }, compose, history, images, writer]: [
    ControlPlane,
    Ids,
    ComposeReader,
    HistoryReader,
    ImagePins,
    Writer,
  ]
): StackPorts<Caller> {
  return {
    newId,
    compose,
    history,
    images,
    writer,
    authorizer,
    view: (fn) => controlPlane.view(fn),
    update: (context, fn) => controlPlane.update(context, fn),
    appliedRev: () => controlPlane.appliedRev(),
  };
}

type SyncDependencies = [
  ControlPlane,
  ControllerPorts,
  Duties,
  ManagerConfig,
  Ids,
  AuditNotes,
  StackDeployer<Caller>,
];

function gitSync(
  ...[controlPlane, base, duties, { hostname }, ids, audit, stacks]: SyncDependencies
): GitSync {
  const prefix = `skep-git-${controlPlane.nodeId}-`;
  GitRepository.tidy(prefix).catch((error: unknown) => {
    base.log.warn({ reason: errorMessage(error) }, 'failed to remove old git directories');
  });
  const ports: GitOpsPorts<Caller> = {
    ...base,
    stacks,
    audit,
    view: (fn) => controlPlane.view(fn),
    update: (context, fn) => controlPlane.update(context, fn),
    withRepository: (source, signal, work) => GitRepository.use(source, { hostname, prefix, signal }, work),
    callerFor: (owner) => callerFor(owner, hostname, ids.newId()),
    addressCheck: (caller, owner) => addressCheck(controlPlane, caller, owner, base.clock.nowMs()),
  };
  return duties.add(new ControllerLoop(ports, (term) => new GitSyncController(ports, term)));
}

/** Connects stack planning and git sync to authorization, the audit log and the git program. */
export const stackProviders: Provider[] = [
  {
    provide: STACK_PORTS,
    inject: [CONTROL_PLANE, Ids, ComposeReader, HistoryReader, ImagePins, Writer],
    useFactory: stackPorts,
  },
  {
    provide: StackDeployer,
    inject: [STACK_PORTS],
    useFactory: (ports: StackPorts<Caller>) => new StackDeployer(ports),
  },
  {
    provide: ServicePlanner,
    inject: [STACK_PORTS],
    useFactory: (ports: StackPorts<Caller>) => new ServicePlanner(ports),
  },
  {
    provide: GIT_SYNC,
    inject: [CONTROL_PLANE, CONTROLLER_PORTS, Duties, CONFIG, Ids, AuditNotes, StackDeployer],
    useFactory: gitSync,
  },
  {
    provide: Symbol('SourceMigration'),
    inject: [STACK_PORTS, CONTROLLER_PORTS, Duties, CONTROL_PLANE],
    useFactory: (
      ports: StackPorts<Caller>,
      base: ControllerPorts,
      duties: Duties,
      { nodeId }: ControlPlane,
    ) => duties.add(sourceMigration({ ...ports, ...base, nodeId })),
  },
  {
    provide: Symbol('ComposeReaderShutdown'),
    inject: [ComposeReader],
    useFactory: (reader: ComposeReader) => ({ onApplicationShutdown: () => reader.close() }),
  },
];
