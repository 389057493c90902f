import { isDataDirectory } from '@skep/model';
import { projectOf, type ReadTx } from '@skep/store';

import { mayHaveData } from '../../storage/copies/locate.ts';
import type { MovedService } from './moved-stack.ts';
import type { MovePlan } from './plan-move.ts';

/** Returns what a move leaves behind, and what an administrator must set up again. */
export function moveWarnings(tx: ReadTx, plan: MovePlan): string[] {
  const { stack, target, from, to, services, warnings } = plan.moved;
  const git = tx.byName('stack', stack)?.git;
  const tokens = tx.list('apiToken').filter(({ limit }) => limit?.stack === stack);
  const hasNeighbours = tx
    .list('service')
    .some(
      ({ id, spec }) =>
        projectOf(tx, spec.name) === from && !services.some((each) => each.original.id === id),
    );
  return [
    ...(hasNeighbours
      ? [`the stack and the other services of project ${from} will no longer reach each other`]
      : []),
    ...warnings,
    ...services.flatMap(serviceWarnings),
    ...leftVolumes(tx, plan).map((name) => `no service mounts ${name}, so it stays in project ${from}`),
    ...(git === undefined
      ? []
      : [`Git sync deploys as ${git.owner.name}, who needs a role in project ${to}`]),
    ...(git?.webhookSecret === undefined
      ? []
      : [`the address of the Git webhook changes; see "swarm stack git ${target}"`]),
    ...tokens.map(({ name }) => `the token ${name} is limited to ${stack}; create one for ${target}`),
  ];
}

function serviceWarnings({ original: { spec, webhookId } }: MovedService): string[] {
  const { name, endpoint } = spec;
  return [
    ...(endpoint?.ports ?? [])
      .filter(({ publishedPort = 0 }) => publishedPort === 0)
      .map(({ targetPort }) => `port ${String(targetPort)} of ${name} can get another published port`),
    ...(webhookId === undefined ? [] : [`the webhook of ${name} is removed; create it again after the move`]),
  ];
}

/** Returns the data that services of the stack used in an earlier revision. */
function leftVolumes(tx: ReadTx, { moved, data }: MovePlan): string[] {
  const left = tx
    .list('volume')
    .filter((copy) => copy.stale === undefined && mayHaveData(copy))
    .filter(({ id }) => !data.some(({ source }) => source.id === id))
    .filter(({ name, users = [] }) =>
      [name, ...users.map(({ service }) => service)].some((each) => each.startsWith(`${moved.stack}_`)),
    );
  return [...new Set(left.map(({ name }) => (isDataDirectory(name) ? name : `volume ${name}`)))];
}
