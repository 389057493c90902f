import { readFileSync, readlinkSync } from 'node:fs';

import { fcntl } from '@skep/io/libc/file';

type Environment = Readonly<Record<string, string | undefined>>;

const FIRST_FD = 3;
const F_SETFD = 2;
const FD_CLOEXEC = 1;

/** Parses /proc/net/unix and returns the path of each listening socket by inode. */
export function listeningPaths(table: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const line of table.split('\n').slice(1)) {
    // Num RefCount Protocol Flags Type St Inode Path
    const [, , , flags = '', , , inode, ...path] = line.trim().split(/ +/);
    if ((Number.parseInt(flags, 16) & 0x10000) !== 0 && inode !== undefined && path.length > 0) {
      found.set(inode, path.join(' '));
    }
  }
  return found;
}

function activatedDescriptors(environment: Environment, pid: number): readonly number[] {
  const count = environment['LISTEN_PID'] === String(pid) ? Number(environment['LISTEN_FDS'] ?? 0) : 0;
  return Array.from({ length: count }, (_, index) => FIRST_FD + index);
}

/** Clears close-on-exec on the activated sockets while `action` runs, so that they survive an execve(2) in it. */
export function withInheritableSockets(environment: Environment, pid: number, action: () => void): void {
  const descriptors = activatedDescriptors(environment, pid);
  descriptors.forEach((fd) => fcntl(fd, F_SETFD, 0));
  action();
  descriptors.forEach((fd) => fcntl(fd, F_SETFD, FD_CLOEXEC));
}

/**
 * Returns the descriptors from systemd socket activation by path (sd_listen_fds(3)). The sockets stay open while swarmd
 * restarts, so new connections wait in the backlog.
 */
export function getActivatedSockets(environment: Environment, pid: number): ReadonlyMap<string, number> {
  const descriptors = activatedDescriptors(environment, pid);
  const table = descriptors.length === 0 ? '' : readFileSync('/proc/self/net/unix', 'utf8');
  const paths = listeningPaths(table);
  return new Map(
    descriptors.flatMap((fd) => {
      const inode = inodeOf(fd);
      const path = inode === undefined ? undefined : paths.get(inode);
      return path === undefined ? [] : [[path, fd] as const];
    }),
  );
}

/** Returns undefined if the descriptor is not a socket, or if a wrapper program has closed it. */
function inodeOf(fd: number): string | undefined {
  try {
    return /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/self/fd/${String(fd)}`))?.[1];
  } catch {
    return undefined;
  }
}
