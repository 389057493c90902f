import type { DeploymentView, StackRevisionView } from '@skep/contract';
import { isSwarmError } from '@skep/kernel';
import { principalName } from '@skep/reasons';

import { readDeployments } from '../../connection/deployments.ts';
import { formatMessage, formatTerm } from '../../terminal/deployment-text.ts';
import { ago, noteWarnings, printList, type ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';

export function registerHistory(stack: Command): void {
  stack
    .command('history <stack>')
    .description('list the revisions of a stack with their results')
    .examples('swarm stack history shop')
    .listOptions('revision numbers')
    .handle<ListOptions>(async ({ connection, options, args }) => {
      const params = { stack: args[0] ?? '' };
      const deployments = await readDeployments(connection, { ...params, kind: 'stack' });
      const { items } = await connection.client
        .call('listStackRevisions', { params })
        .catch((error: unknown) => {
          if (!isSwarmError(error, 'unavailable') || deployments.length === 0) {
            throw error;
          }
          noteWarnings([`only the revisions in the cluster state are available: ${error.message}`]);
          return { items: deployments.flatMap(toRevision) };
        });
      const nowMs = Date.now();
      printList(
        {
          items: items.map((item) => {
            const deployment = deployments.find(({ revision }) => revision === item.revision);
            return { ...item, result: deployment?.state, deploymentId: deployment?.id };
          }),
          header: ['REVISION', 'DEPLOYED', 'BY', 'RESULT', 'MESSAGE'],
          row: ({ revision, deployedAtMs, deployedBy, result, message }) => [
            String(revision),
            ago(deployedAtMs, nowMs),
            deployedBy,
            formatTerm(result),
            message ?? '',
          ],
          id: ({ revision }) => String(revision),
        },
        options,
      );
    });
}

function toRevision(deployment: DeploymentView): StackRevisionView[] {
  const { name, revision, createdAtMs: deployedAtMs, by } = deployment;
  return revision === undefined
    ? []
    : [{ name, revision, deployedAtMs, deployedBy: principalName(by), message: formatMessage(deployment) }];
}
