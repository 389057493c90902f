import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { GitContexts, GitRepository, GitSyncController, type GitOpsPorts } from '@skep/controlplane/gitops';
import { StackDeployer } from '@skep/controlplane/stacks';
import { errorMessage } from '@skep/kernel';

import { BuildsService } from '../../agents/builds.service.ts';
import { AuditLog } from '../../audit/audit-log.ts';
import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import type { Caller } from '../../request/request-context.ts';
import { addressCheck, callerFor } from './git-authorizer.ts';

export const GIT_SYNC = Symbol('GitSync');
export type GitSync = ControllerLoop<GitSyncController<Caller>>;

type Dependencies = [ControlPlane, Duties, AuditLog, StackDeployer<Caller>, BuildsService];

/** Runs the Git sync controller with the git program, builds, authorization and the audit log. */
export const gitSyncProvider: FactoryProvider<GitSync> = {
  provide: GIT_SYNC,
  inject: [CONTROL_PLANE, Duties, AuditLog, StackDeployer, BuildsService],
  useFactory: (...[controlPlane, duties, audit, stacks, builds]: Dependencies) => {
    const { nodeId, hostname, newId, clock, log } = duties.ports;
    const prefix = `skep-git-${nodeId}-`;
    GitRepository.removeStaleDirectories(prefix).catch((error: unknown) => {
      log.warn({ reason: errorMessage(error) }, 'failed to remove old git directories');
    });
    const ports: GitOpsPorts<Caller> = {
      ...duties.ports,
      stacks,
      audit,
      confirmLeadership: () => controlPlane.catchUp(),
      withRepository: (source, signal, work) => GitRepository.use(source, { hostname, prefix, signal }, work),
      withContexts: (commit, signal, work) => GitContexts.use(commit, { hostname, prefix, signal }, work),
      runBuild: (request, caller) => builds.run(request, caller),
      callerFor: (owner) => callerFor(owner, hostname, newId()),
      addressCheck: (caller, owner) => addressCheck(controlPlane, caller, owner, clock.nowMs()),
    };
    return duties.add(new ControllerLoop(ports, (term) => new GitSyncController(ports, term)));
  },
};
