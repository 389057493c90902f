import type { Connection } from '../../connection/connection.ts';
import { ignoreMissingEndpoint } from '../../connection/errors.ts';
import { describeRotation, isBlocking } from '../cluster/ca-progress.ts';
import type { Finding } from './finding.ts';

/** Reports a CA rotation in progress. It is a failure if a node blocks it, because the old root is still trusted. */
export async function checkCaRotation({ client }: Connection): Promise<Finding[]> {
  const rotation = (await client.call('getCaStatus', {}).catch(ignoreMissingEndpoint))?.rotation;
  if (rotation === undefined) {
    return [];
  }
  const isOk = !rotation.nodes.some(isBlocking);
  return [{ isOk, isHint: isOk, text: `CA rotation: ${describeRotation(rotation)}` }];
}
