import type { DeploymentView, ServiceRevisionView } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { retainedRevisions, type Service } from '@skep/model';
import { principalName } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { readDeployments } from '../../connection/deployments.ts';
import { parseCount } from '../../flags/parse.ts';
import { formatTerm } from '../../terminal/deployment-text.ts';
import { ago, noteWarnings, print, printList, type ListOptions } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';

interface RollbackOptions extends WaitFlags {
  readonly revision?: string;
}

/** Registers `swarm service history` and `rollback`. */
export function registerRevisions(service: Command): void {
  service
    .command('history <service>')
    .description('list the revisions of a service, newest first')
    .examples('swarm service history web')
    .listOptions('revision IDs')
    .handle<ListOptions>(async ({ connection, options, args }) => {
      const params = { service: args[0] ?? '' };
      const items = await readHistory(connection, params.service);
      const deployments = await readDeployments(connection, params);
      if (items === undefined) {
        printRetained(await connection.client.call('getService', { params }), deployments, options);
        return;
      }
      const nowMs = Date.now();
      printList(
        {
          items: items.map((item) => withResult(item, deployments)),
          header: [
            'NUMBER',
            'REVISION ID',
            'IMAGE',
            'BY',
            'VIA',
            'CREATED',
            'RESULT',
            'STACK REVISION',
            'MESSAGE',
          ],
          row: ({ number, release, revision, spec, actor, atMs, result, message }) => [
            number === undefined ? '' : String(number),
            String(revision),
            spec.task.container.image,
            principalName(actor.name),
            actor.via,
            ago(atMs, nowMs),
            formatTerm(result),
            release ?? '',
            message ?? '',
          ],
          id: ({ revision }) => String(revision),
        },
        options,
      );
    });
  service
    .command('rollback <service>')
    .description('roll back a service to the previous or a specified revision')
    .examples('swarm service rollback web', 'swarm service rollback --revision 4 web')
    .option(
      '--revision <number>',
      'revision number or ID, as listed by "swarm service history" (default: the previous revision)',
    )
    .waitOptions('for the rollback to complete')
    .handle<RollbackOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const requested = parseCount('--revision', options.revision);
      const revision = requested === undefined ? undefined : await findRevision(connection, name, requested);
      const { item, warnings } = await connection.client.call('rollbackService', {
        params: { service: name },
        body: revision === undefined ? {} : { revision },
      });
      noteWarnings(warnings);
      print(name);
      await waitForConvergence(connection, [item], options);
    });
}

/** Returns undefined, with a warning, if the history database is unavailable. */
async function readHistory(
  { client }: Connection,
  service: string,
): Promise<readonly ServiceRevisionView[] | undefined> {
  try {
    return (await client.call('listServiceRevisions', { params: { service } })).items;
  } catch (error: unknown) {
    if (!isSwarmError(error, 'unavailable')) {
      throw error;
    }
    noteWarnings([`only the revisions in the cluster state are available: ${error.message}`]);
    return undefined;
  }
}

/** Adds the service's result in the latest deployment of a revision. */
function withResult<T extends Pick<ServiceRevisionView, 'revision' | 'spec'>>(
  item: T,
  deployments: readonly DeploymentView[],
): T & { readonly result?: string; readonly deploymentId?: string } {
  let hasNewerLive = false;
  for (const { id, changes } of deployments) {
    const { revision, state } =
      changes.find(({ kind, name }) => kind === 'service' && name === item.spec.name) ?? {};
    if (revision === item.revision && state !== undefined) {
      return { ...item, deploymentId: id, result: state === 'live' && hasNewerLive ? 'superseded' : state };
    }
    hasNewerLive ||= state === 'live';
  }
  return item;
}

function printRetained(service: Service, deployments: readonly DeploymentView[], options: ListOptions): void {
  printList(
    {
      items: retainedRevisions(service).map(({ specVersion, ...rest }) =>
        withResult({ revision: specVersion, ...rest }, deployments),
      ),
      header: ['REVISION ID', 'IMAGE', 'STATUS', 'RESULT'],
      row: ({ revision, spec, role, result }) => [
        String(revision),
        spec.task.container.image,
        role,
        formatTerm(result),
      ],
      id: ({ revision }) => String(revision),
    },
    options,
  );
}

async function findRevision(connection: Connection, service: string, requested: number): Promise<number> {
  return resolveRevision((await readHistory(connection, service)) ?? [], requested);
}

/**
 * Resolves a revision number (1, 2, 3) or revision ID to the ID.
 * @throws SwarmError `invalid_argument` if the value is the number of one revision and the ID of another.
 */
export function resolveRevision(
  items: readonly Pick<ServiceRevisionView, 'number' | 'revision'>[],
  requested: number,
): number {
  const byNumber = items.find(({ number }) => number === requested);
  const byRevision = items.find(({ revision }) => revision === requested);
  if (byNumber !== undefined && byRevision !== undefined && byNumber !== byRevision) {
    throw new SwarmError(
      'invalid_argument',
      `--revision ${String(requested)} is ambiguous; use ${String(byNumber.revision)} for revision number ${String(requested)}, or ${String(byRevision.number)} for revision ID ${String(requested)}`,
    );
  }
  return (byNumber ?? byRevision)?.revision ?? requested;
}
