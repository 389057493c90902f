import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import {
  GitContexts,
  GitRepository,
  GitSyncController,
  TemplateCatalog,
  type GitOpsPorts,
  type TemplateCatalogPorts,
} from '@skep/controlplane/gitops';
import { ComposeReader, StackDeployer } from '@skep/controlplane/stacks';
import { errorMessage } from '@skep/kernel';

import { BuildsService } from '../../agents/builds.service.ts';
import { AuditLog } from '../../audit/audit-log.ts';
import { Duties } from '../../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { RegistryQueries } from '../../planning/registry-queries.ts';
import type { Caller } from '../../request/request-context.ts';
import { addressCheck, callerFor } from './git-authorizer.ts';

export const GIT_OPS_PORTS = Symbol('GitOpsPorts');
export const GIT_SYNC = Symbol('GitSync');
export type GitSync = ControllerLoop<GitSyncController<Caller>>;

type Dependencies = [ControlPlane, Duties, AuditLog, StackDeployer<Caller>, BuildsService, RegistryQueries];

/** The prefix of a manager's temporary directories. */
export const prefixOf = (nodeId: string): string => `skep-git-${nodeId}-`;

/** The ports that Git sync and template repositories have in common. */
function gitPorts(
  controlPlane: ControlPlane,
  { ports }: Duties,
  audit: AuditLog,
): Omit<TemplateCatalogPorts<Caller>, 'compose'> {
  const context = { hostname: ports.hostname, prefix: prefixOf(ports.nodeId) };
  return {
    ...ports,
    audit,
    withRepository: (source, signal, work) => GitRepository.use(source, { ...context, signal }, work),
    addressCheck: (caller, owner) => addressCheck(controlPlane, caller, owner, ports.clock.nowMs()),
  };
}

export const templateCatalogProvider: FactoryProvider<TemplateCatalog<Caller>> = {
  provide: TemplateCatalog,
  inject: [UNFILTERED_CONTROL_PLANE, Duties, AuditLog, ComposeReader],
  useFactory: (controlPlane: ControlPlane, duties: Duties, audit: AuditLog, compose: ComposeReader) =>
    new TemplateCatalog({ ...gitPorts(controlPlane, duties, audit), compose }),
};

/** Connects Git sync and previews to the git program, builds, authorization and the audit log. */
export const gitOpsPortsProvider: FactoryProvider<GitOpsPorts<Caller>> = {
  provide: GIT_OPS_PORTS,
  inject: [UNFILTERED_CONTROL_PLANE, Duties, AuditLog, StackDeployer, BuildsService, RegistryQueries],
  useFactory: (...[controlPlane, duties, audit, stacks, builds, registries]: Dependencies) => {
    const { nodeId, hostname, newId, log } = duties.ports;
    const prefix = prefixOf(nodeId);
    GitRepository.removeStaleDirectories(prefix).catch((error: unknown) => {
      log.warn({ reason: errorMessage(error) }, 'failed to remove old git directories');
    });
    return {
      ...duties.ports,
      ...gitPorts(controlPlane, duties, audit),
      stacks,
      confirmLeadership: () => controlPlane.catchUp(),
      withContexts: (commit, signal, work) => GitContexts.use(commit, { hostname, prefix, signal }, work),
      runBuild: (request, caller) => builds.run(request, caller),
      hasImage: async (image, serviceId) =>
        controlPlane.view((tx) => controlPlane.images.sourceOf(tx, image)) === 'nodes' ||
        registries.digest(image, { serviceId }).then(
          () => true,
          () => false,
        ),
      callerFor: (owner) => callerFor(owner, hostname, newId()),
    };
  },
};

export const gitSyncProvider: FactoryProvider<GitSync> = {
  provide: GIT_SYNC,
  inject: [GIT_OPS_PORTS, Duties],
  useFactory: (ports: GitOpsPorts<Caller>, duties: Duties) =>
    duties.add(new ControllerLoop(ports, (term) => new GitSyncController(ports, term))),
};
