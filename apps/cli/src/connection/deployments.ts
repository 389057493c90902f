import type { CallInput, DeploymentView } from '@skep/contract';

import type { Connection } from './connection.ts';
import { ignoreMissingEndpoint } from './errors.ts';

/** Returns the deployments of a stack or service, newest first. A manager up to 0.3.0 has none. */
export async function readDeployments(
  { client }: Connection,
  query: NonNullable<CallInput<'listDeployments'>['query']>,
): Promise<readonly DeploymentView[]> {
  return (await client.call('listDeployments', { query }).catch(ignoreMissingEndpoint))?.items ?? [];
}
