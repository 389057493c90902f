import { LINEARIZABLE, type ServiceView, type StackDeployed, type StackGitDeployed } from '@skep/contract';

import type { Connection } from '../connection/connection.ts';
import { retryWhileNoLeader } from '../connection/retry.ts';
import type { ServiceTarget } from './convergence.ts';
import { deploymentError } from './deployment.ts';
import { waitForConvergence, type WaitFlags } from './flags.ts';

/** The response to a deploy from a file or from Git. */
export interface DeployResponse extends Pick<StackDeployed, 'services' | 'deploymentId'> {
  readonly item: { readonly deployedAtMs: number } | { readonly updatedAtMs: number };
}

export async function servicesOf({ client }: Connection, stack: string): Promise<readonly ServiceView[]> {
  return (await client.call('listServices', { query: { stack }, headers: LINEARIZABLE })).items;
}

/** Waits for the services of a deploy to converge, unless `--detach` is set. */
export async function waitForDeploy(
  connection: Connection,
  { stack, flags }: { readonly stack: string; readonly flags: WaitFlags },
  response: DeployResponse,
): Promise<void> {
  const services = flags.detach === true ? [] : await retryWhileNoLeader(() => servicesOf(connection, stack));
  // A service that the deploy removes is listed until the release is live.
  const deployed = services.filter(
    (service) => response.services?.some(({ id }) => id === service.id) ?? true,
  );
  const targets = deployed.map((service) => ({
    ...asDeployed(service, response),
    deploymentId: response.deploymentId,
  }));
  await waitForConvergence(connection, targets, flags);
}

/** Waits for the deployment of a sync. If there was no new commit, reports that of the current one. */
export async function waitForSync(
  connection: Connection,
  wait: { readonly stack: string; readonly flags: WaitFlags },
  response: StackGitDeployed,
): Promise<void> {
  const { deployment } = response.item;
  if (response.plan !== undefined) {
    await waitForDeploy(connection, wait, response);
  } else if (deployment?.state === 'inProgress') {
    await waitForDeploy(connection, wait, { ...response, deploymentId: deployment.id });
  } else if (deployment?.failure !== undefined && wait.flags.detach !== true) {
    const error = deploymentError(deployment);
    if (error !== undefined) {
      throw error;
    }
  }
}

/** Returns a service as the deploy stored it. Its update can pause or roll back before the services are listed. */
export function asDeployed(service: ServiceView, { services, item }: DeployResponse): ServiceTarget {
  const { updateStatus, ...rest } = service;
  const deployed = services?.find(({ id }) => id === service.id);
  if (deployed !== undefined) {
    const { specVersion, updateState } = deployed;
    return { ...(updateState === updateStatus?.state ? service : rest), specVersion };
  }
  // A sync without a new commit returns no services. Both times are from the leader's clock.
  const deployedAtMs = 'deployedAtMs' in item ? item.deployedAtMs : item.updatedAtMs;
  if (updateStatus === undefined || updateStatus.startedAtMs < deployedAtMs) {
    return service;
  }
  return updateStatus.state.startsWith('rollback')
    ? { ...rest, specVersion: service.previousSpecVersion ?? service.specVersion - 1 }
    : rest;
}
