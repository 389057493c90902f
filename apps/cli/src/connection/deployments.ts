import type { CallInput, DeploymentView } from '@skep/contract';

import type { Connection } from './connection.ts';

/** Returns the deployments of a stack or service, newest first. */
export async function readDeployments(
  { client }: Connection,
  query: NonNullable<CallInput<'listDeployments'>['query']>,
): Promise<readonly DeploymentView[]> {
  return (await client.call('listDeployments', { query })).items;
}
