import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { runCheck } from '@skep/controlplane/backups';
import { openForge, type Forge, type ForgeRepository } from '@skep/controlplane/forge';
import { GitRepository, type GitOpsPorts } from '@skep/controlplane/gitops';
import { decryptCredentials } from '@skep/controlplane/notifications';
import { PreviewController, guardedSend, type PreviewPorts } from '@skep/controlplane/previews';
import { present } from '@skep/kernel';
import type { StackGitOwner } from '@skep/model';

import { assertPermission, inProject } from '../../access/authorization.ts';
import { HostsService } from '../../agents/hosts.service.ts';
import { auditedSend } from '../../audit/audited-send.ts';
import { Duties } from '../../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { systemCaller } from '../../planning/planning.module.ts';
import type { Caller } from '../../request/request-context.ts';
import { GIT_OPS_PORTS, prefixOf } from './git-sync.provider.ts';
import { deletePreviewData } from './preview-data.ts';

export const PREVIEWS = Symbol('Previews');
export type Previews = ControllerLoop<PreviewController<Caller>>;

type Dependencies = [GitOpsPorts<Caller>, ControlPlane, Duties, HostsService, FindingsService];

/** Opens the API of a Git server. Each request checks the current permissions of the owner. */
export function forgeFor(
  git: GitOpsPorts<Caller>,
  access: { readonly repository: ForgeRepository; readonly token: string; readonly owner: StackGitOwner },
  signal: AbortSignal,
): Forge {
  const { repository, token, owner } = access;
  const guarded = guardedSend(() => git.addressCheck(git.callerFor(owner), owner));
  const send = auditedSend(guarded, 'previews', (use) =>
    git.audit.recordRepeatedCredentialUse(use, git.callerFor(owner)),
  );
  return openForge(repository, token, { send, clock: git.clock, signal });
}

function previewPorts(...[git, controlPlane, duties, hosts]: Dependencies): PreviewPorts<Caller> {
  const { hostname, nodeId } = duties.ports;
  return {
    ...git,
    openForge: ({ forge, owner }, signal) => {
      const cluster = controlPlane.view((tx) => present(tx.cluster(), 'the cluster'));
      const token = forge && decryptCredentials(cluster, forge.encryptedToken).token;
      return forge && forgeFor(git, { repository: forge, token: token ?? '', owner }, signal);
    },
    listBranches: (source, signal) =>
      GitRepository.use(source, { hostname, prefix: prefixOf(nodeId), signal }, (each) => each.branches()),
    confinedCaller: (owner, project) => {
      const caller = git.callerFor(owner);
      return { ...caller, principal: { ...inProject(caller.principal, project), isConfined: true } };
    },
    systemCaller: () => systemCaller(duties.ports),
    listCopies: (owner) => {
      controlPlane.view((tx) => assertPermission(tx, git.callerFor(owner).principal, 'cluster.backup'));
      return controlPlane.backups.listCopies();
    },
    exec: async (taskId, { script, user }, signal) =>
      runCheck(
        await controlPlane.openStream({
          kind: 'exec',
          taskId,
          command: ['/bin/sh', '-c', script],
          ...(user !== undefined && { user }),
          tty: false,
        }),
        signal,
      ),
    deleteData: (preview, only) => deletePreviewData(hosts, preview, systemCaller(duties.ports), only),
  };
}

export const previewsProvider: FactoryProvider<Previews> = {
  provide: PREVIEWS,
  inject: [GIT_OPS_PORTS, UNFILTERED_CONTROL_PLANE, Duties, HostsService, FindingsService],
  useFactory: (...dependencies: Dependencies) => {
    const [, , duties, , findings] = dependencies;
    const ports = previewPorts(...dependencies);
    const loop = duties.add(new ControllerLoop(ports, (term) => new PreviewController(ports, term)));
    findings.addSource(() => ({ previewHealthOf: (source) => loop.current?.healthOf(source) }));
    return loop;
  },
};
