import { SwarmError, defined, sha256Hex } from '@skep/kernel';
import {
  isDataDirectory,
  isTransferActive,
  type Preview,
  type PreviewOptions,
  type PreviewSettings,
} from '@skep/model';
import { projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { invalidField, type ControlEnv } from '../../core/commands/env.ts';
import { transfersOf } from '../../storage/copies/transfer-groups.ts';
import { newestStackBackup, type StackVolumeCopy } from '../stack-restore/choose-backup.ts';
import { restoreVolumes } from '../volumes/volume-restore.ts';
import { nameInPreview, seedStackOf } from './preview-state.ts';
import { ORIGINAL_SUFFIX, matchesSource } from './scrub-volumes.ts';

export type SeedOptions = NonNullable<PreviewOptions['seed']>;
export type SeedProgress = NonNullable<Preview['seed']>;

/** Validates new and stored settings. @throws SwarmError `invalid_argument` with the field. */
export function assertSeed(tx: ReadTx, source: string, seed: SeedOptions): void {
  const { scrub, isUnscrubbed = false, volumes = [] } = seed;
  const [project, stack] = [projectOf(tx, source), seedStackOf(tx, source, seed)];
  if (projectOf(tx, stack) !== project || tx.byName('stack', stack) === undefined) {
    const message = `project ${project} has no stack ${seed.stack}; name one of its stacks that has backups`;
    throw invalidField('seed.stack', message, 'not_found');
  }
  if ((scrub === undefined) !== isUnscrubbed) {
    const message = `the code of every preview can read the data of ${seed.stack}; either remove personal data with --scrub, or accept that with --no-scrub (isUnscrubbed)`;
    throw invalidField('seed.scrub', message, 'required');
  }
  if (scrub === undefined && volumes.length === 0) {
    const message = 'without a scrub command, previews get only the volumes that you name; add --seed-volume';
    throw invalidField('seed.volumes', message, 'required');
  }
  if ((scrub?.dump === undefined) !== (scrub?.load === undefined)) {
    throw invalidField('seed.scrub', '--scrub-dump and --scrub-load require each other', 'required');
  }
}

function recipeOf({ stack, volumes = [], scrub }: SeedOptions): string {
  const fields = [stack, volumes.toSorted(), scrub?.service, scrub?.command, scrub?.dump, scrub?.load];
  return sha256Hex(new TextEncoder().encode(JSON.stringify(fields))).slice(0, 16);
}

/** Whether a preview may hold data that the current settings would withhold. A seed without a recipe kept the original files. */
export const isSeedOutdated = ({ seed }: Preview, settings: PreviewSettings): boolean =>
  seed !== undefined &&
  (seed.recipe === undefined || (settings.seed !== undefined && seed.recipe !== recipeOf(settings.seed)));

/** A preview that has run already keeps its data. After a failover, its stack can exist without `deployed`. */
export function needsSeed(tx: ReadTx, { id, seed, deployed }: Preview, settings: PreviewSettings): boolean {
  return seed === undefined
    ? settings.seed !== undefined && (deployed ?? tx.byName('stack', id)) === undefined
    : seed.phase !== 'ready';
}

/** Records that a preview starts from a backup. @throws SwarmError. */
export function startSeed(tx: WriteTx, preview: Preview, seed: SeedOptions, env: ControlEnv): void {
  // A write that timed out may have been committed since the caller's check.
  if ((tx.get('preview', preview.id)?.seed ?? tx.byName('stack', preview.id)) !== undefined) {
    throw new SwarmError('cancelled', `preview ${preview.id} has already started`);
  }
  assertSeed(tx, preview.source, seed);
  tx.patch('preview', preview.id, {
    seed: { phase: 'planning', groupId: env.newId(), recipe: recipeOf(seed) },
  });
}

/** Changes the progress of a seed. @throws SwarmError `cancelled` unless it is in the phase `from`. */
export function advanceSeed(
  tx: WriteTx,
  id: string,
  from: SeedProgress['phase'],
  fields: Partial<SeedProgress>,
): SeedProgress {
  const { seed } = tx.get('preview', id) ?? {};
  if (seed?.phase !== from) {
    throw new SwarmError('cancelled', `the seed of preview ${id} is no longer ${from}`);
  }
  const next = defined<SeedProgress>({ ...seed, ...fields });
  tx.patch('preview', id, { seed: next });
  return next;
}

interface SeedRestore {
  readonly seed: SeedOptions;
  readonly copies: readonly StackVolumeCopy[];
  /** The volumes that the services of the scrub mount, under their names in the preview. */
  readonly mounts: readonly { readonly source: string; readonly isWritable: boolean }[];
}

/**
 * Starts to restore volumes from the latest backup. Those of the scrub get temporary names. A named volume that the scrub
 * cannot change gets its name in the preview, and all others are left out.
 * @throws SwarmError.
 */
export function restoreSeed(tx: WriteTx, preview: Preview, input: SeedRestore, env: ControlEnv): void {
  const { seed, copies, mounts } = input;
  const stack = seedStackOf(tx, preview.source, seed);
  const backup = newestStackBackup(tx, stack, copies);
  // A preview has one replica, so one copy of each name is enough.
  const saved = new Map(
    copies
      .filter((copy) => copy.backup === backup && copy.stack === stack && !isDataDirectory(copy.name))
      .map((copy) => [nameInPreview(tx, preview, copy.name), copy]),
  );
  const unknown = seed.volumes?.find((name) => !saved.has(nameInPreview(tx, preview, name)));
  const named = (seed.volumes ?? []).map((name) => nameInPreview(tx, preview, name));
  const mountsOf = (name: string): SeedRestore['mounts'] =>
    mounts.filter(({ source }) => matchesSource(source, name));
  const copied = named.filter((name) => !mountsOf(name).some(({ isWritable }) => isWritable));
  const restores = [...saved].flatMap(([name, copy]) => {
    if (copied.includes(name)) {
      return { name, copy };
    }
    return mountsOf(name).length > 0 ? { name: name + ORIGINAL_SUFFIX, copy } : [];
  });
  if (unknown !== undefined || restores.length === 0) {
    const names = [...saved.keys()].map((name) => name.slice(preview.id.length + 1)).join(', ');
    throw new SwarmError(
      'not_found',
      saved.size === 0
        ? `${backup} has no volume of stack ${stack}; run "swarm stack backup ${stack}"`
        : `${backup} has no volume ${unknown ?? 'of the scrub service'}; it has ${names}`,
    );
  }
  const { groupId } = advanceSeed(tx, preview.id, 'planning', { phase: 'restoring', copied });
  restoreVolumes(tx, { copies, groupId, restores }, env);
}

/** Whether the volumes of a preview are restored. @throws SwarmError if that has failed. */
export function isSeedRestored(tx: ReadTx, groupId: string): boolean {
  const transfers = transfersOf(tx, { id: groupId });
  const ended = transfers.find((each) => !isTransferActive(each) && each.phase !== 'completed');
  if (ended !== undefined || transfers.length === 0) {
    throw new SwarmError('failed_precondition', `the restore failed: ${ended?.error ?? 'it was cancelled'}`);
  }
  return !transfers.some(isTransferActive);
}

/** Returns the restores of a preview that are still running. */
export const activeSeedTransfers = (tx: ReadTx, { seed }: Preview): string[] =>
  seed === undefined
    ? []
    : transfersOf(tx, { id: seed.groupId })
        .filter(isTransferActive)
        .map(({ id }) => id);
