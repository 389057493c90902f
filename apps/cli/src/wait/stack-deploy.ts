import { LINEARIZABLE, type ServiceView, type StackDeployed, type StackGitDeployed } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { hasDeploymentEnded } from '@skep/model/current-deployment';

import type { Connection } from '../connection/connection.ts';
import { retryWhileNoLeader } from '../connection/retry.ts';
import { waitForConvergence, type WaitFlags } from './flags.ts';
import { resultLine } from './follow.ts';

/** The response to a deploy from a file or from Git. */
type DeployResponse = Pick<StackDeployed, 'services' | 'deploymentId'>;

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
  const versions = new Map(response.services?.map(({ id, specVersion }) => [id, specVersion]));
  // A service that the deploy removes is listed until the release is live.
  const targets = services
    .filter(({ id }) => response.services === undefined || versions.has(id))
    .map((service) => ({
      ...service,
      specVersion: versions.get(service.id) ?? service.specVersion,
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
  } else if (deployment !== undefined && !hasDeploymentEnded(deployment)) {
    await waitForDeploy(connection, wait, { ...response, deploymentId: deployment.id });
  } else if (deployment?.failure !== undefined && wait.flags.detach !== true) {
    throw new SwarmError('failed_precondition', resultLine(deployment));
  }
}
