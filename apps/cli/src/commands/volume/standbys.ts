import type { BodyOf, Client, ResponseOf, StandbyView, VolumeSetView } from '@skep/contract';
import { SwarmError, defined, formatBytes, formatDurationMs, isSwarmError } from '@skep/kernel';
import { STANDBYS_LABEL } from '@skep/model/replication';
import { formatStateTime } from '@skep/reasons';

import { languageHeader } from '../../terminal/locale.ts';
import {
  ago,
  note,
  noteWarnings,
  print,
  printList,
  renderTable,
  type ListOptions,
} from '../../terminal/output.ts';
import { confirmOnTerminal, isInteractive } from '../../terminal/prompts.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import { followTransfers, transferTitle } from './follow.ts';
import { readPlacements } from './placements.ts';

const HEADER = ['VOLUMES', 'SERVICES', 'PRIMARY', 'SIZE', 'FAILOVER', 'STANDBY', 'STATE', 'LAG'];
const ENABLE_HINT = `To replicate the volumes of a service: swarm service update --label-add ${STANDBYS_LABEL}=1 SERVICE`;

interface PromoteOptions extends WaitFlags {
  readonly to?: string;
  readonly acceptLoss?: boolean;
}

/** Registers `swarm volume standbys` and `promote`. */
export function registerVolumeStandbys(volume: Command): void {
  volume
    .command('standbys [volume]')
    .description('list the standbys of replicated volumes, with their lag')
    .examples('swarm volume standbys', 'swarm volume standbys shop_pgdata --format json')
    .listOptions('volume names')
    .handle<ListOptions>(async ({ connection: { client }, options, args: [name] }) => {
      const items = await listSets(client, name);
      if ((options.format ?? 'table') !== 'table' || options.quiet === true) {
        const id = ({ volumes }: VolumeSetView): string => volumes[0] ?? '';
        printList({ items, header: HEADER, row: templateRow, id }, options);
      } else if (items.length === 0) {
        note(name === undefined ? 'No volume is replicated.' : `Volume ${name} is not replicated.`);
        note(ENABLE_HINT);
      } else {
        print(renderTable(HEADER, items.flatMap(tableRows)));
        items.flatMap(notesOf).forEach(note);
      }
    });
  volume
    .command('promote <volume>')
    .description('make a standby the primary of a replicated volume, and start its services there')
    .examples(
      'swarm volume promote shop_pgdata',
      'swarm volume promote shop_pgdata --to worker-3 --accept-loss',
    )
    .option('--to <node>', 'standby to promote (default: the one with the newest state)')
    .option(
      '--accept-loss',
      'promote without the primary, and lose the writes that the standby has not received',
    )
    .waitOptions('for the promotion and for the services to start')
    .handle<PromoteOptions>(async ({ connection, options, args: [name = ''] }) => {
      const body = defined<BodyOf<'promoteVolume'>>({
        volume: name,
        to: options.to,
        acceptLoss: options.acceptLoss,
      });
      const { item, warnings } = await promote(connection.client, body);
      noteWarnings(warnings);
      await followTransfers(connection, [item], options);
    });
}

/** @throws SwarmError `not_found` for an unknown volume. */
async function listSets(client: Client, name: string | undefined): Promise<readonly VolumeSetView[]> {
  const query = name === undefined ? {} : { volume: [name] };
  const page = await client.call('listVolumeSets', { query, headers: languageHeader() });
  if (name !== undefined && page.items.length === 0) {
    const { items } = await readPlacements(client);
    if (!items.some((copy) => copy.name === name)) {
      throw new SwarmError('not_found', `volume ${name} not found`);
    }
  }
  return page.items;
}

/** On a terminal, a promotion that loses writes prompts for the consent that `--accept-loss` gives. */
async function promote(client: Client, body: BodyOf<'promoteVolume'>): Promise<ResponseOf<'promoteVolume'>> {
  try {
    return await client.call('promoteVolume', { body });
  } catch (error) {
    const { node, stateAtMs } = isSwarmError(error, 'failed_precondition') ? error.details : {};
    if (!isInteractive() || typeof node !== 'string' || typeof stateAtMs !== 'number') {
      throw error;
    }
    const state = `${formatStateTime(stateAtMs)} (${ago(stateAtMs, Date.now())})`;
    note(`The primary of volume ${body.volume} is unavailable. ${node} has the state of ${state}.`);
    await confirmOnTerminal(`Promote ${node} and continue without the later writes?`);
    return client.call('promoteVolume', { body: { ...body, to: body.to ?? node, acceptLoss: true } });
  }
}

function setCells(set: VolumeSetView): string[] {
  const { volumes, services, primary, usedBytes, sizeLimitBytes, standbysWanted, failover } = set;
  const state = primary?.state ?? 'ready';
  const sizes = [usedBytes, sizeLimitBytes].map((bytes) => (bytes === undefined ? '?' : formatBytes(bytes)));
  return [
    volumes.join(', '),
    services.join(', '),
    `${primary?.node ?? 'none'}${state === 'ready' ? '' : ` (${state})`}`,
    sizes.slice(0, sizeLimitBytes === undefined ? 1 : 2).join(' of '),
    standbysWanted === 0 ? '' : failover,
  ];
}

function standbyCells({ node, state, lagMs, receivedBytes = 0, error }: StandbyView): string[] {
  const progress =
    state !== 'current' && receivedBytes > 0 ? ` (${formatBytes(receivedBytes)} received)` : '';
  return [
    node,
    `${state}${error === undefined ? progress : ' (failing)'}`,
    lagMs === undefined ? '' : formatDurationMs(lagMs),
  ];
}

/** One row for each standby. Only the first describes the set. */
function tableRows(set: VolumeSetView): string[][] {
  const cells = setCells(set);
  const [first = ['none'], ...others] = set.standbys.map(standbyCells);
  return [[...cells, ...first], ...others.map((standby) => [...cells.map(() => ''), ...standby])];
}

function templateRow(set: VolumeSetView): string[] {
  const standbys = set.standbys.map(standbyCells);
  return [...setCells(set), ...[0, 1, 2].map((column) => standbys.map((cells) => cells[column]).join(', '))];
}

function notesOf({ volumes, standbys, problems, transfer, lastFailover }: VolumeSetView): string[] {
  const name = volumes.join(', ');
  const notes = [
    ...problems.map(({ why: { headline, next, command } }) =>
      [`warning: ${headline}`, next, command ?? []].flat().join('\n  '),
    ),
    ...standbys.flatMap(({ node, error }) =>
      error === undefined
        ? []
        : `warning: the standby of ${name} on ${node} cannot receive snapshots: ${error}`,
    ),
  ];
  if (transfer !== undefined) {
    notes.push(`The ${transferTitle(transfer)} is in progress (${transfer.phase}).`);
  }
  if (lastFailover !== undefined) {
    const { atMs, stateAtMs, fromNode, toNode } = lastFailover;
    notes.push(
      `Last failover of ${name}: ${ago(atMs, Date.now())}, from ${fromNode} to ${toNode}, with the state of ${formatStateTime(stateAtMs)}.`,
    );
  }
  return notes;
}
