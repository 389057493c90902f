import type { BodyOf, Client, VolumeTransferView } from '@skep/contract';
import { SwarmError, defined, formatBytes } from '@skep/kernel';
import { isTransferActive } from '@skep/model';

import { qualify } from '../../connection/project.ts';
import { ago, noteWarnings, print, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import { followTransfers, transferNoun, transferTitle, waitForTransfers, waitForServices } from './follow.ts';
import { boundServices, copyTitle } from './placements.ts';

interface MoveOptions extends WaitFlags {
  readonly to?: string;
  readonly from?: string;
  readonly replace?: boolean;
}

interface UseOptions extends WaitFlags {
  readonly node: string;
  readonly service?: string;
  readonly slot?: string;
  readonly empty?: boolean;
}

/** Registers `swarm volume move` and `use`. */
export function registerVolumeMove(volume: Command): void {
  volume
    .command('move <volume>')
    .description('move a volume and its services to another node; a replicated volume switches over')
    .examples('swarm volume move shop_pgdata --to worker-3', 'swarm volume move --detach shop_pgdata')
    .option('--to <node>', 'target node (default: chosen by the scheduler)')
    .option('--from <node>', 'source node; required when several nodes have a current copy')
    .option('--replace', 'overwrite an unused copy on the target node')
    .waitOptions('for the volume to move and its services to start')
    .handle<MoveOptions>(async ({ connection, options, args }) => {
      const { to, from, replace } = options;
      const body = defined<BodyOf<'moveVolume'>>({ volume: args[0] ?? '', to, from, replace });
      const { item, warnings } = await connection.client.call('moveVolume', { body });
      noteWarnings(warnings);
      await followTransfers(connection, [item], options);
    });
  volume
    .command('use <volume>')
    .description('bind services to the copy of a volume or data directory on a node; no data is copied')
    .examples(
      'swarm volume use shop_pgdata --node worker-2',
      'swarm volume use shop_pgdata --node worker-3 --empty',
    )
    .requiredOption('--node <name>', 'node that has the copy')
    .option('--service <name>', 'bind only this service (default: all that mount it)')
    .option('--slot <number>', 'bind only this replica')
    .option('--empty', 'start with an empty volume if the node has no copy')
    .waitOptions('for the services to start')
    .handle<UseOptions>(async ({ connection, options, args }) => {
      const { node, service, slot, empty } = options;
      const body = defined<BodyOf<'useVolume'>>({
        volume: args[0] ?? '',
        node,
        service,
        allowEmpty: empty,
        slot: slot === undefined ? undefined : Number(slot),
      });
      const { item, warnings } = await connection.client.call('useVolume', { body });
      noteWarnings(warnings);
      const services = boundServices(item);
      print(`Using ${copyTitle(item)}${services.length === 0 ? '' : ` for ${services.join(', ')}`}.`);
      await waitForServices(connection, services, options);
    });
}

/** Registers `swarm volume transfers` and `cancel`. */
export function registerVolumeTransfers(volume: Command): void {
  volume
    .command('transfers')
    .description(
      'list active volume moves, restores, conversions and promotions, and those of the last 24 hours',
    )
    .examples('swarm volume transfers')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const header = ['ID', 'TYPE', 'VOLUMES', 'FROM', 'TO', 'PHASE', 'COPIED', 'STARTED', 'ERROR'];
      const items = await listTransfers(connection.client);
      printList({ items, header, row: transferRow, id: ({ id }) => shortId(id) }, options);
    });
  volume
    .command('cancel <volume-or-id...>')
    .description('cancel volume transfers; services stay on their original nodes')
    .examples('swarm volume cancel shop_pgdata')
    .waitOptions('for the transfers to stop')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const { client } = connection;
      const all = await listTransfers(client);
      const named = new Set(args.map((ref) => findTransfer(all, ref, qualify(connection, ref))));
      // The hint after Ctrl-C names every transfer of a command, including those that have ended since.
      const active = [...named].filter(isTransferActive);
      const requested: VolumeTransferView[] = [];
      for (const { id } of active.length > 0 ? active : named) {
        requested.push((await client.call('cancelVolumeTransfer', { params: { transfer: id } })).item);
      }
      const ended =
        options.detach === true ? requested : await waitForTransfers(connection, requested, options);
      const late = ended.filter(({ phase }) => phase === 'completed');
      ended.filter((each) => !late.includes(each)).forEach(({ id }) => print(shortId(id)));
      if (late.length > 0) {
        const lines = late.map((each) => `the ${transferTitle(each)} completed before it could be cancelled`);
        throw new SwarmError('failed_precondition', lines.join('\n'));
      }
    });
}

async function listTransfers(client: Client): Promise<readonly VolumeTransferView[]> {
  return (await client.call('listVolumeTransfers', {})).items;
}

/** Finds the active transfer of a volume, or a transfer by ID prefix. */
function findTransfer(all: readonly VolumeTransferView[], ref: string, volume: string): VolumeTransferView {
  const ofVolume = all.filter(
    (each) => isTransferActive(each) && [ref, volume].some((name) => each.volumes.includes(name)),
  );
  const matches = ofVolume.length > 0 ? ofVolume : all.filter(({ id }) => ref !== '' && id.startsWith(ref));
  const [transfer, other] = matches;
  if (transfer === undefined) {
    throw new SwarmError('not_found', `no active transfer matches "${ref}"; see "swarm volume transfers"`);
  }
  if (other !== undefined) {
    const ids = matches.map(({ id }) => shortId(id)).join(', ');
    throw new SwarmError('invalid_argument', `several transfers match "${ref}"; use an ID: ${ids}`);
  }
  return transfer;
}

function transferRow(transfer: VolumeTransferView): string[] {
  const { id, volumes, backup, from, to, phase, bytes, totalBytes, createdAtMs, error = '' } = transfer;
  const total = totalBytes === undefined ? '' : ` of ${formatBytes(totalBytes)}`;
  return [
    shortId(id),
    transferNoun(transfer),
    volumes.join(', '),
    backup ?? from?.node ?? '',
    to.node,
    isTransferActive(transfer) && transfer.isCancelRequested === true ? 'cancelling' : phase,
    bytes === 0 ? '' : `${formatBytes(bytes)}${total}`,
    ago(createdAtMs, Date.now()),
    error,
  ];
}
