import { allPages, type Client, type ServiceView, type StackView } from '@skep/contract';
import { ObjectName } from '@skep/model';
import type { Reason } from '@skep/reasons';

import { ignoreNotFound } from '../../connection/errors.ts';

export interface FoundStack {
  /** Undefined for a stack that exists only as labels of services. */
  readonly stack: StackView | undefined;
  readonly services: readonly ServiceView[];
}

/** Returns the stack with exactly this name, and its services. */
export async function findStack(client: Client, name: string): Promise<FoundStack | undefined> {
  if (!ObjectName.safeParse(name).success) {
    return undefined;
  }
  const services = await allPages((query) =>
    client.call('listServices', { query: { ...query, stack: name } }),
  );
  const found = await client.call('getStack', { params: { stack: name } }).catch(ignoreNotFound);
  const stack = found?.name === name ? found : undefined;
  return stack === undefined && services.length === 0 ? undefined : { stack, services };
}

/** Returns the problems of the stack itself. All of its services can be healthy meanwhile. */
export function stackFindings({
  name: self,
  deployment,
  git,
  incompleteDeploy,
  rollbackError,
}: StackView): Reason[] {
  const findings: Reason[] = [];
  const message = deployment?.failure?.message;
  if (git?.error !== undefined) {
    findings.push({
      code: 'stack.syncFailed',
      params: { self, message: git.error.message },
      sinceMs: git.error.sinceMs,
    });
  }
  const hasFailed = deployment?.state === 'failed' || deployment?.state === 'rolledBack';
  if (hasFailed && message !== undefined && message !== git?.error?.message) {
    const params = { self, id: deployment.id, message };
    findings.push({ code: `stack.${deployment.state}`, params, sinceMs: deployment.endedAtMs });
  }
  if (rollbackError !== undefined) {
    findings.push({ code: 'stack.rollbackFailed', params: { self, message: rollbackError } });
  }
  if (incompleteDeploy !== undefined) {
    findings.push({ code: 'stack.incomplete', params: { self } });
  }
  return findings;
}
