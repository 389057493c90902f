import { readFileSync, readlinkSync } from 'node:fs';

import { fcntl } from '@skep/io/libc/file';

type Environment = Readonly<Record<string, string | undefined>>;

const FIRST_FD = 3;
const F_SETFD = 2;
const FD_CLOEXEC = 1;

/** Path of each unix socket that listens, by its inode (the text of /proc/net/unix). */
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

function givenDescriptors(environment: Environment, pid: number): readonly number[] {
  const count = environment['LISTEN_PID'] === String(pid) ? Number(environment['LISTEN_FDS'] ?? 0) : 0;
  return Array.from({ length: count }, (_, index) => FIRST_FD + index);
}

/**
 * Lets `action` replace this process by another program, or by itself, that has the sockets too. Node closes them then,
 * as it does in all programs that it starts.
 */
export function keepingGivenSockets(environment: Environment, pid: number, action: () => void): void {
  const descriptors = givenDescriptors(environment, pid);
  descriptors.forEach((fd) => fcntl(fd, F_SETFD, 0));
  action();
  descriptors.forEach((fd) => fcntl(fd, F_SETFD, FD_CLOEXEC));
}

/**
 * The listening sockets that systemd holds for this process (sd_listen_fds(3)): path -> descriptor. They go on when
 * swarmd ends, and who connects meanwhile waits.
 */
export function givenSockets(environment: Environment, pid: number): ReadonlyMap<string, number> {
  const descriptors = givenDescriptors(environment, pid);
  const table = descriptors.length === 0 ? '' : readFileSync('/proc/self/net/unix', 'utf8');
  const paths = listeningPaths(table);
  return new Map(
    descriptors.flatMap((fd) => {
      const path = paths.get(inodeOf(fd));
      return path === undefined ? [] : [[path, fd] as const];
    }),
  );
}

/** Empty for what is no socket, or not there: a program in between may have closed it. */
function inodeOf(fd: number): string {
  try {
    return /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/self/fd/${String(fd)}`))?.[1] ?? '';
  } catch {
    return '';
  }
}
