import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  readdirSync,
  rmdirSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

import { SwarmError, sha256Hex } from '@skep/kernel';

import { readDirectoryOrEmpty } from '../../../process/optional-files.ts';
import { mount, openPathInRoot, unmount } from '../../runtime/system-calls.ts';
import { MOUNT_FLAG } from './mount-options.ts';

/** A volume and the container, or other user, that holds it. */
interface VolumeUse {
  readonly volume: string;
  readonly holder: string;
}

/**
 * Bind mounts of volume subpaths. Containers control the symbolic links in a volume and can replace them at any time, so
 * the runtime never gets a path through one: the subpath is opened inside the volume, and that descriptor is mounted.
 */
export class SubpathMounts {
  readonly #root: string;

  /** No volume name starts with a dot. */
  constructor(volumesRoot: string) {
    this.#root = join(volumesRoot, '.subpaths');
  }

  /** Returns a host path that shows `subpath` of `directory`. @throws SwarmError `invalid_argument` if it is missing. */
  mount(use: VolumeUse, directory: string, subpath: string): string {
    const fd = openPathInRoot(directory, subpath);
    if (fd === undefined) {
      const message = `cannot find the subpath ${subpath.slice(0, 200)} in volume ${use.volume}`;
      throw new SwarmError('invalid_argument', message);
    }
    try {
      const parent = this.#directoryOf(use);
      const target = join(parent, sha256Hex(Buffer.from(subpath)));
      const source = fstatSync(fd, { bigint: true });
      const present = statSync(target, { bigint: true, throwIfNoEntry: false });
      if (present?.ino === source.ino && present.dev === source.dev) {
        return target;
      }
      if (present !== undefined) {
        removeMountPoint(target);
      }
      mkdirSync(parent, { recursive: true, mode: 0o711 });
      if (source.isDirectory()) {
        mkdirSync(target);
      } else {
        writeFileSync(target, '');
      }
      const { bind, slave, rec } = MOUNT_FLAG;
      mount({ source: `/proc/self/fd/${String(fd)}`, target, type: 'none', flags: bind | rec });
      // Unmounting this copy must not propagate to the mounts below the original.
      mount({ source: 'none', target, type: 'none', flags: slave | rec });
      return target;
    } finally {
      closeSync(fd);
    }
  }

  /** Unmounts the subpaths of one use. Idempotent. */
  release(use: VolumeUse): void {
    const parent = this.#directoryOf(use);
    if (existsSync(parent)) {
      readdirSync(parent).forEach((name) => {
        removeMountPoint(join(parent, name));
      });
      rmdirSync(parent);
      if (readDirectoryOrEmpty(dirname(parent)).length === 0) {
        rmdirSync(dirname(parent));
      }
    }
  }

  /** The uses that have mounts, including those of an earlier process. */
  list(): VolumeUse[] {
    return readDirectoryOrEmpty(this.#root).flatMap((holder) =>
      readDirectoryOrEmpty(join(this.#root, holder)).map((volume) => ({ holder, volume })),
    );
  }

  #directoryOf({ volume, holder }: VolumeUse): string {
    return join(this.#root, holder, volume);
  }
}

/** Never recursive: if the path were still mounted, that would delete the volume's files. */
function removeMountPoint(path: string): void {
  unmount(path);
  if (statSync(path).isDirectory()) {
    rmdirSync(path);
  } else {
    unlinkSync(path);
  }
}
