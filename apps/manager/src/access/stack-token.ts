import { SOCKETS, type Operation } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import type { Grants } from './grants.ts';
import type { Principal } from './principal.ts';

/**
 * What a token for one stack can request. Permissions are too coarse for it: `stack.write` also removes and stops a stack.
 * An endpoint or WebSocket that is not listed is denied.
 */
const ALLOWED: ReadonlySet<string> = new Set([
  ...([
    // Build.
    'buildImage',
    'uploadImage',
    'listBuilds',
    'readBuildLog',
    'cancelBuild',
    // Deploy and roll back.
    'createPlan',
    'planStack',
    'deployStack',
    'planStackGit',
    'deployStackGit',
    'syncStackGit',
    'lookAtStackGit',
    'getStackSource',
    'exportStack',
    'listTemplateRepositories',
    // Watch.
    'listStacks',
    'getStack',
    'listStackRevisions',
    'getStackGit',
    'getStackGitSync',
    'listDeployments',
    'getDeployment',
    'getServiceResult',
    'listServices',
    'getService',
    'exportService',
    'listServiceRevisions',
    'getRollout',
    'getSchedule',
    'listTasks',
    'getTask',
    'getTaskProbes',
    'listEndedTasks',
    'getLogs',
    'listEvents',
    'listDomains',
    'listNetworks',
    'getNetwork',
    'listSecrets',
    'getSecret',
    'listConfigs',
    'getConfig',
    // The token itself. A client certificate has at most its permissions.
    'getMe',
    'listProjects',
    'listTokens',
    'removeToken',
    'listDockerCertificates',
    'createDockerCertificate',
    'removeDockerCertificate',
  ] satisfies Operation[]),
  SOCKETS.logs.path,
]);

/**
 * Checks an operation, or the path of a WebSocket in the contract.
 * @throws SwarmError `permission_denied` if the caller is limited to one stack, and may not use it.
 */
export function assertAllowedForStack({ name }: Principal, { stack }: Grants, endpoint: string): void {
  if (stack !== undefined && !ALLOWED.has(endpoint)) {
    throw new SwarmError(
      'permission_denied',
      `${name} is limited to deploying stack ${stack}: it can only build, deploy and watch it; use a token without --stack for this request (${endpoint})`,
    );
  }
}
