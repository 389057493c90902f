// A member is a bind mount on its usual path. The empty directory below the mount, its cover, is immutable, so that no
// program and no version of Skep can use it as an empty volume while the mount is absent.
import { mkdir, realpath, stat } from 'node:fs/promises';

import { ioctl } from '@skep/io/libc/socket';
import { SwarmError } from '@skep/kernel';

import { MS_BIND, mount, unmountInBackground } from '../../../runtime/system-calls.ts';
import { nullIfAbsent } from '../../disk/path-facts.ts';
import { mountContaining } from '../../plugin/mount-table.ts';
import { withDirectory } from './btrfs.ts';

const FS_IOC_GETFLAGS = 0x80086601;
const FS_IOC_SETFLAGS = 0x40086602;
const FS_IMMUTABLE_FL = 0x10;

export async function isMountedOn(source: string, target: string): Promise<boolean> {
  const [from, to] = await Promise.all([source, target].map((path) => stat(path).catch(nullIfAbsent)));
  return from !== null && from?.dev === to?.dev && from?.ino === to?.ino;
}

/** `target` must be canonical. It replaces the mount of files that a restore has exchanged. */
export async function mountMember(source: string, target: string): Promise<void> {
  await unmountMember(source, target);
  await mkdir(target, { recursive: true, mode: 0o755 });
  if ((await realpath(target)) !== target) {
    throw new SwarmError('failed_precondition', `cannot mount ${target}: its path now has a symbolic link`);
  }
  await setImmutable(target, true);
  mount({ source, target, type: 'none', flags: MS_BIND });
}

/** Leaves the mounts of other file systems alone. */
export async function unmountMember(source: string, target: string): Promise<void> {
  const mounted = mountContaining(target);
  if (mounted?.point === target && mounted.device === mountContaining(source)?.device) {
    await unmountInBackground(target);
  }
}

/** Turns a cover into an ordinary directory. */
export async function uncover(target: string): Promise<void> {
  await setImmutable(target, false).catch(nullIfAbsent);
}

/** Does nothing on a file system without the flag. There, only the check for missing data protects the member. */
function setImmutable(path: string, isImmutable: boolean): Promise<void> {
  return withDirectory(path, (fd) => {
    const flags = Buffer.alloc(8);
    if (ioctl(fd, FS_IOC_GETFLAGS, flags) === 0) {
      const others = flags.readInt32LE() & ~FS_IMMUTABLE_FL;
      flags.writeInt32LE(isImmutable ? others | FS_IMMUTABLE_FL : others);
      ioctl(fd, FS_IOC_SETFLAGS, flags);
    }
  });
}
