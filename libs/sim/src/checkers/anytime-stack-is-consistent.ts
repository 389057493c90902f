import type { StackRestore } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';

import type { Copy } from './anytime-data-is-kept.ts';

/** The volumes of the stack that is restored. Each has the name of its service. */
export const STACK_VOLUMES: readonly string[] = ['erp_db', 'erp_files'];

export const isStackVolume = (name: string): boolean => STACK_VOLUMES.includes(name);

/**
 * A task of the stack writes the number of its release, and a restore appends its own number, negated. Both numbers
 * are log indexes. The simulated user puts that of a restore into the actor.
 */
export const restoreMarker = ({ actor }: StackRestore): number => -Number(actor.from);

/** Returns the restore that a copy descends from, or 0. */
const restoreIn = ({ writes }: Copy): number => Math.abs(writes.findLast((write) => write < 0) ?? 0);

/**
 * The checkers for stack restores. They see the disks and the containers.
 *
 * - anytime_stackDataIsNotMixed: a task starts only if the latest restore has replaced every volume, including its own.
 *   A volume that no task had used until then, and that the backup therefore lacks, needs no replacement.
 * - anytime_revisionMatchesData: restored data runs with a release of its backup that is not older than its last
 *   writer, or with a release that a user deployed after the restore.
 */
export class AnytimeStackIsConsistent {
  /** The newest release in the backup of each restore. */
  readonly #savedReleases = new Map<number, number>();
  /** The restores of backups that saw no running task of an unfinished update. They can use an older release. */
  readonly #unknownWriters = new Set<number>();
  /** The volumes in the backup of each restore. */
  readonly #savedVolumes = new Map<number, readonly string[]>();
  /** The latest restore at the first use of each volume. */
  readonly #firstUses = new Map<string, number>();

  /** Two requests can see the same log index. */
  onRequested(
    restore: number,
    savedRelease: number,
    hasRevisions: boolean,
    volumes: readonly string[],
  ): void {
    this.#savedVolumes.set(
      restore,
      volumes.filter((name) => this.#savedVolumes.get(restore)?.includes(name) ?? true),
    );
    this.#savedReleases.set(restore, Math.max(savedRelease, this.#savedReleases.get(restore) ?? 0));
    if (!hasRevisions) {
      this.#unknownWriters.add(restore);
    }
  }

  /** `all` are the copies of the stack's volumes on all hosts. */
  onStarted(release: number, copy: Copy, all: readonly Copy[]): void {
    const task = `release ${String(release)} of ${copy.name} starts on ${copy.nodeId}`;
    const restore = Math.max(...all.map(restoreIn));
    this.#firstUses.set(copy.name, this.#firstUses.get(copy.name) ?? restore);
    if (restore === 0) {
      return;
    }
    const isNew = (name: string): boolean =>
      (this.#firstUses.get(name) ?? restore) === restore &&
      this.#savedVolumes.get(restore)?.includes(name) === false;
    const used = [copy, ...all.filter(({ name }) => name !== copy.name)];
    const other = used.find(
      ({ name }) => !isNew(name) && !used.some((each) => each.name === name && restoreIn(each) === restore),
    );
    if (other !== undefined) {
      throw new Violation(
        'anytime_stackDataIsNotMixed',
        `${task}, but restore ${String(restore)} has not replaced ${other.name}`,
      );
    }
    const restored = copy.writes.slice(0, copy.writes.lastIndexOf(-restore) + 1);
    const lastWrite = restored.findLastIndex((write) => write > 0);
    const writer = restored[lastWrite] ?? 0;
    // A backup of restored data that no task has written to since knows no more than the first backup did.
    const isWriterKnown = !restored.slice(lastWrite + 1).some((marker) => this.#unknownWriters.has(-marker));
    const saved = this.#savedReleases.get(restore) ?? 0;
    if ((release < writer && isWriterKnown) || (release > saved && release < restore)) {
      throw new Violation(
        'anytime_revisionMatchesData',
        `${task} after restore ${String(restore)}; its backup has release ${String(saved)} and data of release ${String(writer)}`,
      );
    }
  }
}
