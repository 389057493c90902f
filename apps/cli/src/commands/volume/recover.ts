import { Option } from 'commander';

import {
  LINEARIZABLE,
  type BodyOf,
  type Client,
  type ResponseOf,
  type SkippedVolume,
  type VolumePlacementView,
} from '@skep/contract';
import { SwarmError, defined, isSwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { retryWhileNoLeader } from '../../connection/retry.ts';
import { ago, noteWarnings, print, renderTable } from '../../terminal/output.ts';
import { confirmOnTerminal } from '../../terminal/prompts.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import {
  addPassphraseOption,
  readPassphraseFile,
  restoreImages,
  type PassphraseFlag,
} from './backup-jobs.ts';
import { resolveNodes } from './copies.ts';
import { followTransfers } from './follow.ts';
import { boundServices, copyTitle, promotableNodes, readPlacements, type Placements } from './placements.ts';

type Plan = ResponseOf<'recoverVolumes'>;
type Backups = ResponseOf<'listBackups'>['items'];

interface RecoverOptions extends WaitFlags, PassphraseFlag {
  readonly to?: string;
  readonly replace?: boolean;
  readonly dryRun?: boolean;
  readonly finish?: boolean;
  readonly yes?: boolean;
}

export function registerRecover(program: Command): void {
  const command = program
    .command('recover [node]')
    .description('restore the volumes of lost nodes from backups, and start their services on other nodes')
    .examples('swarm recover --dry-run', 'swarm recover worker-2 --to worker-3', 'swarm recover --finish')
    .option('--to <node>', 'target node (default: a ready node of the same name, or chosen by the scheduler)')
    .option('--replace', 'overwrite a stale copy on the target node')
    .option('--dry-run', 'show the plan without applying it')
    .addOption(
      new Option(
        '--finish',
        'end the recovery of a restored cluster even if volumes are still unavailable',
      ).conflicts(['to', 'replace', 'dryRun']),
    )
    .option('-y, --yes', 'do not prompt for confirmation');
  addPassphraseOption(command)
    .waitOptions('for the volumes to be restored and their services to start')
    .handle<RecoverOptions>(async ({ connection, options, args }) => {
      const [node] = args;
      if (options.finish === true && node !== undefined) {
        throw new SwarmError('invalid_argument', '--finish applies to the whole cluster; do not name a node');
      }
      const placements = await readPlacements(connection.client);
      await (options.finish === true
        ? finish(connection.client, placements, options)
        : recover(connection, placements, node, options));
    });
}

const isUnavailable = (copy: VolumePlacementView): boolean =>
  copy.state === 'unavailable' || (copy.problem !== undefined && boundServices(copy).length > 0);

async function finish(
  client: Client,
  { items, recoverySinceMs }: Placements,
  { yes }: RecoverOptions,
): Promise<void> {
  const lost = recoverySinceMs === undefined ? [] : items.filter(isUnavailable);
  noteWarnings(lost.map((copy) => `${copyTitle(copy)} is still unavailable`));
  if (lost.length > 0 && yes !== true) {
    await confirmOnTerminal('End the recovery without this data?');
  }
  await client.call('endRecovery', {});
  print('Recovery has ended. Scheduled backups resume.');
}

async function recover(
  connection: Connection,
  placements: Placements,
  node: string | undefined,
  options: RecoverOptions,
): Promise<void> {
  const { client } = connection;
  const passphrase = readPassphraseFile(options);
  const body = defined<BodyOf<'recoverVolumes'>>({
    node,
    to: options.to,
    replace: options.replace,
    passphrase,
  });
  const plan = await client.call('recoverVolumes', { body: { ...body, dryRun: true } });
  const { items: backups } = await client.call('listBackups', {});
  const images = placements.recoverySinceMs === undefined ? undefined : await imageBackupOf(client, backups);
  printPlan(plan, backups, placements);
  if (images !== undefined) {
    print(`The images of ${images.name ?? 'the newest backup'} will be restored first.`);
  }
  if (options.dryRun === true || (plan.items.length === 0 && images === undefined)) {
    failIfLost(plan.skipped.map(skippedTitle), placements);
    return;
  }
  if (options.yes !== true) {
    await confirmOnTerminal('Start the recovery?');
  }
  const imageError = images && (await tryRestoreImages(client, { ...images, passphrase }, options));
  const started = await client.call('recoverVolumes', { body });
  noteWarnings(started.warnings.filter((warning) => !plan.warnings.includes(warning)));
  await followTransfers(connection, started.items, options);
  if (options.detach === true) {
    failIfLost(started.skipped.map(skippedTitle), placements);
  } else {
    await checkResult(client, node, placements.items);
  }
  if (imageError !== undefined) {
    throw imageError;
  }
}

/**
 * Selects the backup to load images from. No name means the newest, because a restored state has no record of its own
 * backup.
 */
async function imageBackupOf(
  client: Client,
  backups: Backups,
): Promise<{ readonly name?: string } | undefined> {
  const { schedule } = await client.call('getBackupSchedule', {});
  if (schedule === null) {
    return undefined;
  }
  const newest = backups.find(
    ({ error, images = [] }) => error === undefined && images.some((image) => image.error === undefined),
  );
  return schedule.images === true ? {} : newest && { name: newest.name };
}

async function hasImageBackups(client: Client): Promise<boolean> {
  const { items } = await client.call('listBackups', {});
  return items.some(({ images = [] }) => images.length > 0);
}

/** Returns the error instead of throwing it, so that missing images do not block the data restore. */
async function tryRestoreImages(
  client: Client,
  choice: Parameters<typeof restoreImages>[1],
  flags: WaitFlags,
): Promise<SwarmError | undefined> {
  try {
    await restoreImages(client, choice, flags);
    return undefined;
  } catch (error) {
    if (!isSwarmError(error) || error.code === 'cancelled') {
      throw error;
    }
    // A cluster whose images are all in registries has none in its backups.
    if (error.code === 'not_found' && !(await hasImageBackups(client))) {
      return undefined;
    }
    noteWarnings([`images were not restored: ${error.message}`]);
    return new SwarmError(error.code, 'images were not restored; retry with "swarm backup restore-images"');
  }
}

function printPlan({ items, skipped, warnings }: Plan, backups: Backups, placements: Placements): void {
  const nowMs = Date.now();
  const timeOf = (name: string | undefined): number | undefined =>
    backups.find((backup) => backup.name === name)?.endedAtMs ??
    placements.items.find(({ lastBackup }) => lastBackup?.name === name)?.lastBackup?.atMs;
  if (items.length > 0) {
    const rows = items.map(({ volumes, from, services, backup, to }) => [
      volumes.join(', '),
      from?.node ?? '',
      services.join(', '),
      backup ?? '',
      ago(timeOf(backup), nowMs),
      to.node,
    ]);
    print(renderTable(['VOLUMES', 'NODE', 'SERVICES', 'BACKUP', 'BACKUP AGE', 'RESTORE TO'], rows));
    print('Changes made after these backups are not restored.');
  }
  skipped.forEach((each) => print(skippedText(each, placements)));
  if (items.length === 0 && skipped.length === 0) {
    print('No volumes are unavailable.');
  }
  noteWarnings(warnings);
}

const skippedTitle = ({ volume, node }: SkippedVolume): string => `${volume} on ${node}`;

/** A standby has newer data than any backup. */
function skippedText(skipped: SkippedVolume, { items }: Placements): string {
  const copy = items.find(({ name, nodeId }) => name === skipped.volume && nodeId === skipped.nodeId);
  const [standby] = promotableNodes(copy ?? {});
  if (standby === undefined) {
    return `Cannot restore ${skippedTitle(skipped)}: ${skipped.reason}`;
  }
  return copy?.transferId === undefined
    ? `Volume ${skippedTitle(skipped)} has a standby on ${standby.node}, and needs no backup: swarm volume promote ${skipped.volume}`
    : `Volume ${skippedTitle(skipped)} is failing over to a standby.`;
}

async function checkResult(
  client: Client,
  node: string | undefined,
  before: readonly VolumePlacementView[],
): Promise<void> {
  const nodes = node === undefined ? undefined : await resolveNodes(client, [node], before);
  const after = await retryWhileNoLeader(() =>
    client.call('listVolumePlacements', { headers: LINEARIZABLE }),
  );
  const lost = after.items.filter((copy) => isUnavailable(copy) && (nodes?.all.has(copy.nodeId) ?? true));
  // A global service keeps a separate copy on each node, and no task waits for that of a lost node.
  const awaited = lost.filter(({ users }) => users.some(({ slot }) => slot > 0));
  failIfLost(
    awaited.map((copy) => `${copy.name} on ${copy.node}`),
    after,
  );
}

function failIfLost(titles: readonly string[], { items, recoverySinceMs }: Placements): void {
  if (titles.length === 0) {
    return;
  }
  const replicated = items.filter(
    (copy) => titles.includes(`${copy.name} on ${copy.node}`) && promotableNodes(copy).length > 0,
  );
  const lines = [
    `still unavailable: ${titles.join(', ')}`,
    ...replicated.map(({ name }) => `To continue on a standby: swarm volume promote ${name}`),
    ...(replicated.length < titles.length
      ? ['Bring the node back, or start without the data: swarm volume use NAME --node NODE --empty']
      : []),
    ...(recoverySinceMs === undefined ? [] : ['To resume scheduled backups anyway: swarm recover --finish']),
  ];
  throw new SwarmError('failed_precondition', lines.join('\n'));
}
