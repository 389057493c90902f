import { SwarmError } from '@skep/kernel';
import { isPluginDriver } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { note, noteWarnings, print } from '../../terminal/output.ts';
import { confirmOnTerminal, isInteractive } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { enginePath, readInventory, type Copy, type Inventory } from './copies.ts';
import { copyTitle, isNodeLost, promotableNodes } from './placements.ts';

interface RemoveOptions {
  readonly node?: string;
  readonly force?: boolean;
}

/** Registers `swarm volume rm`. */
export function registerVolumeRemove(volume: Command): void {
  volume
    .command('rm <name...>')
    .description('remove volumes; for data directories and copies on lost nodes, remove only the record')
    .examples('swarm volume rm data', 'swarm volume rm --node worker-2 shop_pgdata')
    .option('--node <name>', 'remove the copy on this node; required when there are several')
    .option(
      '-f, --force',
      'remove a bound volume or the only copy of data without confirmation, and ignore a missing volume',
    )
    .handle<RemoveOptions>(async ({ connection, options, args }) => {
      const nodes = options.node === undefined ? undefined : [options.node];
      const inventory = await readInventory(connection, { names: args, nodes });
      for (const name of args) {
        await (inventory === undefined
          ? removeFromEngine(connection, name, options)
          : removeFromCluster(connection, inventory, name, options));
        print(name);
      }
    });
}

async function removeFromEngine(
  connection: Connection,
  name: string,
  { force }: RemoveOptions,
): Promise<void> {
  await connection.engine('DELETE', `${enginePath(name)}?force=${String(force === true)}`);
}

/** Whether no node can delete files for it. A copy without a driver was not listed by its node. */
const hasOnlyRecord = (copy: Copy): boolean =>
  copy.type === 'directory' ||
  isNodeLost(copy) ||
  (copy.problem === 'superseded' && copy.driver === undefined);

async function removeFromCluster(
  connection: Connection,
  inventory: Inventory,
  name: string,
  options: RemoveOptions,
): Promise<void> {
  const copy = chooseCopy(inventory, name, options);
  if (copy === undefined) {
    checkAbsent(inventory, name, options);
    return;
  }
  if (hasOnlyRecord(copy)) {
    await removeRecord(connection, copy, options);
    return;
  }
  if (isPluginDriver(copy.driver)) {
    await removeFromPlugin(connection, copy, options);
    return;
  }
  const risks = risksOf(copy);
  const isImplicit = options.node === undefined && inventory.localNodeId !== undefined;
  const isLocal = copy.nodeId === inventory.localNodeId;
  if (risks.length > 0 && isImplicit && !isLocal && !isInteractive()) {
    // A script that names no node must not delete data on other nodes.
    note(`${copyTitle(copy)} was not removed; to remove it, add --node ${copy.node}`);
    await removeFromEngine(connection, name, options);
    return;
  }
  noteWarnings(risks);
  if (risks.length > 0) {
    await confirm(`Delete ${copyTitle(copy)} and all of its files?`, `removing ${copyTitle(copy)}`, options);
  }
  const force = options.force === true || risks.length > 0;
  await remove(connection, copy, { force, isOnThisHost: isImplicit && isLocal });
}

/** @throws SwarmError unless the user has passed `--force`, or agrees on a terminal. */
async function confirm(question: string, action: string, { force }: RemoveOptions): Promise<void> {
  if (force === true) {
    return;
  }
  await confirmOnTerminal(question);
  if (!isInteractive()) {
    throw new SwarmError('failed_precondition', `${action} requires confirmation; add --force`);
  }
}

async function removeFromPlugin(connection: Connection, copy: Copy, options: RemoveOptions): Promise<void> {
  noteWarnings([
    `plugin ${copy.driver ?? ''} may delete the data of ${copy.name} for every node that uses it`,
  ]);
  await confirm(`Remove ${copyTitle(copy)}?`, `removing ${copyTitle(copy)}`, options);
  await remove(connection, copy, { force: true, isOnThisHost: false });
}

/** Throws for a missing volume unless `--force` is set, and always if the named node did not respond. */
function checkAbsent({ missing }: Inventory, name: string, { node, force }: RemoveOptions): void {
  const [unresponsive] = node === undefined ? [] : missing;
  if (unresponsive !== undefined) {
    throw new SwarmError(
      'unavailable',
      `cannot list the volumes of ${unresponsive.node}: ${unresponsive.reason}`,
    );
  }
  if (force !== true) {
    throw new SwarmError('not_found', `volume ${name} not found${node === undefined ? '' : ` on ${node}`}`);
  }
}

/** `isOnThisHost` selects the engine of this host, which has the errors and exit codes of `docker volume rm`. */
async function remove(
  connection: Connection,
  copy: Copy,
  { force, isOnThisHost }: { readonly force: boolean; readonly isOnThisHost: boolean },
): Promise<void> {
  // Only the cluster removes the containers of ended tasks together with the volume.
  const { usedBy = [] } = copy;
  const hasOnlyEndedTasks =
    usedBy.length > 0 && usedBy.every((user) => user.taskId !== undefined && !user.isRunning);
  if (isOnThisHost && !hasOnlyEndedTasks) {
    await removeFromEngine(connection, copy.name, { force });
    return;
  }
  await connection.client.call('removeVolume', {
    params: { volume: copy.name },
    query: { node: copy.nodeId, ...(force && { force }) },
  });
}

/** @throws SwarmError `invalid_argument` when several copies match. */
function chooseCopy(
  { copies, localNodeId }: Inventory,
  name: string,
  { node }: RemoveOptions,
): Copy | undefined {
  const all = copies.filter((copy) => copy.name === name);
  if (all.length <= 1) {
    return all[0];
  }
  const hasUniqueNames = new Set(all.map((copy) => copy.node)).size === all.length;
  const nodes = all
    .map((copy) => `${hasUniqueNames ? copy.node : `${copy.nodeId} (${copy.node})`}: ${copy.state}`)
    .join(', ');
  const local = all.find(({ nodeId, type }) => nodeId === localNodeId && type === 'volume');
  if (local !== undefined && node === undefined && !isInteractive()) {
    // A script that names no node expects the local volume, as with `docker volume rm`.
    noteWarnings([`${name} has several copies (${nodes}); removing the one on this host`]);
    return local;
  }
  throw new SwarmError('invalid_argument', `${name} has several copies (${nodes}); choose one with --node`);
}

/** Returns the reasons to prompt before deleting a copy. */
function risksOf(copy: Copy): string[] {
  const { name, services, isOnlyCopy = false, lastBackup, state, standbys = [] } = copy;
  const risks =
    state === 'bound'
      ? [`${copyTitle(copy)} holds the data of ${services.join(', ')}, which would start without it`]
      : [];
  if (standbys.length > 0) {
    const nodes = standbys.map(({ node }) => node).join(', ');
    const backup = lastBackup === undefined ? ', and it has no backup' : '';
    return [...risks, `the standbys of ${name} on ${nodes} are deleted too${backup}`];
  }
  const backup = lastBackup === undefined ? 'has no backup' : `its last backup is ${lastBackup.name}`;
  return isOnlyCopy ? [...risks, `${copyTitle(copy)} is the only copy and ${backup}`] : risks;
}

/** @throws SwarmError `failed_precondition` if a standby can replace the lost copy. */
function recordWarnings(copy: Copy, isLost: boolean): string[] {
  const { name, node, nodeState = '', services, lastBackup, standbys = [] } = copy;
  const [standby] = promotableNodes(copy);
  if (isLost && standby !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `${copyTitle(copy)} has a standby on ${standby.node}; run "swarm volume promote ${name}" first`,
    );
  }
  return [
    ...(isLost ? [`${node} is ${nodeState}; the record of its copy of ${name} will be removed`] : []),
    ...(services.length === 0 ? [] : [`${services.join(', ')} may start without the data of ${name}`]),
    ...(standbys.length === 0 ? [] : [`the standbys of ${name} are deleted too`]),
    ...(isLost && lastBackup !== undefined ? [`to restore it instead: swarm volume restore ${name}`] : []),
  ];
}

async function removeRecord({ client }: Connection, copy: Copy, options: RemoveOptions): Promise<void> {
  const { name, nodeId, services, state } = copy;
  const isLost = isNodeLost(copy) && state !== 'stale';
  noteWarnings(recordWarnings(copy, isLost));
  const force = isLost || services.length > 0;
  if (force) {
    await confirm(
      `Remove the record of ${copyTitle(copy)}?`,
      `removing the record of ${copyTitle(copy)}`,
      options,
    );
  }
  await client.call('forgetVolume', { query: { volume: name, node: nodeId, ...(force && { force }) } });
  note(`Removed the record of ${copyTitle(copy)}. No files were deleted.`);
}
