import { existsSync } from 'node:fs';
import { mkdir, stat, statfs, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { syncFile } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import { mountFlagsOf, unmountInBackground } from '../../../runtime/system-calls.ts';
import { btrfs, runProgram } from './btrfs.ts';

const MIB = 1024 * 1024;
const BTRFS_MAGIC = 0x9123683e;
/** The smallest size that mkfs.btrfs accepts with a margin, and half of the largest file on ext4. */
const IMAGE_BYTES = { min: 256 * MIB, max: 8 * MIB * MIB } as const;
/** Like the reserve of a transfer: 5% of a small disk. */
const RESERVE = { bytesMax: 256 * MIB, share: 0.05 } as const;
/** Blocks that are free inside the image stay allocated up to this size, because overwriting them is faster. */
const SLACK_BYTES = { usual: 2048 * MIB, whenFull: 32 * MIB } as const;
/** Each fsync writes some tree nodes, so small ones are faster. Other architectures can have larger pages. */
const NODE_OPTIONS = process.arch === 'x64' ? ['--nodesize', '4k'] : [];
const MKFS_OPTIONS = ['--quiet', '--nodiscard', '--metadata', 'single', ...NODE_OPTIONS];
/** Many virtual disks claim to rotate. Without `ssd`, Btrfs then delays concurrent fsyncs to batch them. */
const MOUNT_OPTIONS = 'loop,noatime,nodiscard,ssd';

const usedBytesOf = async (path: string): Promise<number> => {
  const { blocks, bfree, bsize } = await statfs(path);
  return (blocks - bfree) * bsize;
};

/**
 * The Btrfs file system of a volume set: a directory on the host's own Btrfs, or else a sparse image file that is as
 * large as the host's disk.
 */
export class SetDisk {
  /** The top directory of the set's subvolumes. */
  readonly root: string;
  readonly isImage: boolean;
  readonly #directory: string;
  readonly #image: string;
  /** What the last trim could not return to the host. */
  #untrimmableBytes = 0;

  constructor(directory: string, isImage: boolean) {
    this.root = join(directory, 'fs');
    this.isImage = isImage;
    this.#directory = directory;
    this.#image = join(directory, 'image');
  }

  static async create(directory: string): Promise<SetDisk> {
    const disk = new SetDisk(directory, (await statfs(directory)).type >>> 0 !== BTRFS_MAGIC);
    await mkdir(disk.root, { mode: 0o700 });
    if (disk.isImage) {
      await writeFile(disk.#image, '', { mode: 0o600 });
      await truncate(disk.#image, await disk.#wantedBytes());
      await runProgram('create a Btrfs image', 'mkfs.btrfs', [...MKFS_OPTIONS, disk.#image]);
      await syncFile(disk.#image);
    }
    return disk;
  }

  async isMounted(): Promise<boolean> {
    return !this.isImage || (await stat(this.root)).dev !== (await stat(this.#directory)).dev;
  }

  /** mount(8) reuses a loop device that still has the image, and sets the autoclear flag on a new one. */
  async mount(): Promise<void> {
    if (await this.isMounted()) {
      return;
    }
    if (!existsSync(this.#image)) {
      throw new SwarmError('data_loss', `the image file ${this.#image} is missing`);
    }
    await runProgram('mount the Btrfs image', 'mount', [
      '-t',
      'btrfs',
      '-o',
      MOUNT_OPTIONS,
      this.#image,
      this.root,
    ]);
    // Without direct I/O, the host caches each block twice. Not every file system supports it.
    await this.#configureLoop('--direct-io=on').catch(() => undefined);
  }

  async unmount(): Promise<void> {
    if (this.isImage) {
      await unmountInBackground(this.root);
    }
  }

  /** Btrfs turns read-only when it cannot write its metadata, as after the host's disk has filled under the image. */
  isReadOnly(): boolean {
    return mountFlagsOf(this.root).includes('ro');
  }

  /** The free space of the host's disk, less a reserve. */
  async hostFreeBytes(): Promise<number> {
    const { blocks, bavail, bsize } = await statfs(this.#directory);
    const reserve = Math.min(RESERVE.bytesMax, blocks * bsize * RESERVE.share);
    return Math.max(0, Math.floor(bavail * bsize - reserve));
  }

  /** With snapshots. Undefined on the host's own Btrfs. */
  async usedBytes(): Promise<number | undefined> {
    return this.isImage ? usedBytesOf(this.root) : undefined;
  }

  /** Grows the image with the host's disk, and returns the space of deleted files to the host. */
  async maintain(): Promise<void> {
    if (!this.isImage) {
      return;
    }
    const wantedBytes = await this.#wantedBytes();
    const { blocks, bsize } = await statfs(this.root);
    if (wantedBytes > blocks * bsize * 1.1) {
      await truncate(this.#image, Math.max(wantedBytes, (await stat(this.#image)).size));
      await this.#configureLoop('--set-capacity');
      await btrfs('grow the Btrfs image', 'filesystem', 'resize', 'max', this.root);
    }
    const slackBytes = await this.#slackBytes();
    const allowedBytes =
      (await this.hostFreeBytes()) < SLACK_BYTES.usual ? SLACK_BYTES.whenFull : SLACK_BYTES.usual;
    this.#untrimmableBytes = Math.min(this.#untrimmableBytes, slackBytes);
    if (slackBytes - this.#untrimmableBytes > allowedBytes) {
      await runProgram('trim the Btrfs image', 'fstrim', [this.root]);
      this.#untrimmableBytes = await this.#slackBytes();
    }
  }

  async #slackBytes(): Promise<number> {
    return Math.max(0, (await stat(this.#image)).blocks * 512 - (await usedBytesOf(this.root)));
  }

  async #wantedBytes(): Promise<number> {
    const { blocks, bsize } = await statfs(this.#directory);
    return Math.min(Math.max(Math.floor((blocks * bsize) / MIB) * MIB, IMAGE_BYTES.min), IMAGE_BYTES.max);
  }

  async #configureLoop(option: string): Promise<void> {
    const query = ['--noheadings', '--output', 'NAME', '--associated', this.#image];
    const device = (await runProgram('find a loop device', 'losetup', query)).trim();
    await runProgram('configure a loop device', 'losetup', [option, device]);
  }
}
