import { run } from '@skep/io/process';

import { btrfs, inspectSubvolume } from './btrfs.ts';
import type { SetDisk } from './set-disk.ts';

/** Btrfs has usually freed a deleted subvolume by then. Only then can its quota group go. */
const CLEANUP_DELAY_MS = 120_000;
/** A commit shows the new version of a subvolume before it has counted the space. */
const SETTLE_MS = 30_000;

const MARGIN = { bytesMin: 1024 ** 3, share: 0.1, hysteresis: 1.5 } as const;

/**
 * Whether a set is so close to its limit that it needs the quota. With quotas, the deletion of a snapshot walks all
 * extents, so a replicated set does without them for as long as it can.
 */
export function isNearLimit(usedBytes: number, sizeBytes: number, hasQuota: boolean): boolean {
  const marginBytes = Math.max(MARGIN.bytesMin, sizeBytes * MARGIN.share);
  return sizeBytes - usedBytes < marginBytes * (hasQuota ? MARGIN.hysteresis : 1);
}

/** The size limit of a set, as a Btrfs quota on its live subvolume. Snapshots do not count, so replication continues. */
export class SetQuota {
  readonly #disk: SetDisk;
  readonly #live: string;
  #applied: { readonly id: number; readonly bytes: number } | undefined;
  /** `bytes` is set once it cannot change without a new version. */
  #measured: { readonly version: number; readonly sinceMs: number; readonly bytes?: number } | undefined;
  #deleted: { readonly id: number; readonly atMs: number }[] = [];

  constructor(disk: SetDisk, live: string) {
    this.#disk = disk;
    this.#live = live;
  }

  async limit(bytes: number): Promise<void> {
    const { id } = await inspectSubvolume(this.#live);
    if (this.#applied?.id !== id || this.#applied.bytes !== bytes) {
      await btrfs('enable quotas', 'quota', 'enable', this.#disk.root);
      await btrfs('set the size limit', 'qgroup', 'limit', String(bytes), this.#live);
      this.#applied = { id, bytes };
    }
  }

  /** On the host's own Btrfs, quotas stay enabled: others may rely on them. */
  async remove(): Promise<void> {
    await (this.#disk.isImage
      ? btrfs('remove the size limit', 'quota', 'disable', this.#disk.root)
      : btrfs('remove the size limit', 'qgroup', 'limit', 'none', this.#live));
    this.#applied = undefined;
    this.#measured = undefined;
  }

  /** What counts against the limit. Undefined without one. */
  async usedBytes(): Promise<number | undefined> {
    if (this.#applied === undefined) {
      return undefined;
    }
    const { id, version } = await inspectSubvolume(this.#live);
    const known =
      this.#measured?.version === version ? this.#measured : { version, sinceMs: performance.now() };
    if (known.bytes !== undefined) {
      return known.bytes;
    }
    const isSettled = performance.now() - known.sinceMs > SETTLE_MS;
    const { stdout, isConsistent } = await this.#show();
    const bytes = Number(new RegExp(`^0/${String(id)}\\s+(\\d+)`, 'm').exec(stdout)?.[1] ?? 0);
    // The first scan of the files may not have finished.
    this.#measured = isSettled && isConsistent ? { ...known, bytes } : known;
    return bytes;
  }

  /** Call it before a subvolume is deleted. Kernels before 6.11 keep its quota group forever. */
  async forget(subvolume: string): Promise<void> {
    if (this.#applied === undefined) {
      return;
    }
    const nowMs = performance.now();
    const due = this.#deleted.filter(({ atMs }) => nowMs - atMs > CLEANUP_DELAY_MS);
    this.#deleted = [
      ...this.#deleted.slice(due.length),
      { id: (await inspectSubvolume(subvolume)).id, atMs: nowMs },
    ];
    for (const { id } of due) {
      const args = ['qgroup', 'destroy', `0/${String(id)}`, this.#disk.root];
      await btrfs('delete a quota group', ...args).catch(() => undefined);
    }
  }

  /** Btrfs stops counting when its numbers become inconsistent. A scan repairs them. */
  async #show(): Promise<{ readonly stdout: string; readonly isConsistent: boolean }> {
    const { stdout, stderr } = await run('btrfs', ['qgroup', 'show', '--raw', '-f', this.#live]);
    if (stderr.includes('inconsistent')) {
      await run('btrfs', ['quota', 'rescan', this.#disk.root]);
    }
    return { stdout: stdout.toString(), isConsistent: stderr === '' };
  }
}
