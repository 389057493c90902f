import { closeSync, openSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';

import { SwarmError, errorMessage } from '@skep/kernel';
import type { IdMap, IdRange } from '@skep/oci';

import { openPipe, reapLater, startProgram } from '../../process/posix-spawn.ts';

/** A user namespace, and optionally a network namespace that it owns, kept alive by a helper process. */
export interface HeldNamespaces {
  /** Valid for setns(2) until `release`. */
  readonly userPath: string;
  readonly networkPath: string;
  /** Stops the helper. Namespaces without other references are then destroyed. */
  readonly release: () => void;
}

/** Renders ranges in the format of /proc/<pid>/uid_map. */
export function renderIdMap(ranges: readonly IdRange[]): string {
  return ranges
    .map(({ containerId, hostId, size }) => `${String(containerId)} ${String(hostId)} ${String(size)}\n`)
    .join('');
}

/**
 * Creates a user namespace with an ID mapping. A multithreaded process cannot unshare its user namespace, so an
 * unshare(1) helper does it and waits until it is released or this process exits.
 * @throws SwarmError `failed_precondition` if the kernel rejects the request.
 */
export async function holdNamespaces(
  map: IdMap,
  options: { readonly withNetwork: boolean },
): Promise<HeldNamespaces> {
  const [input, output] = [openPipe(), openPipe()];
  const firstLine = readFirstLine(output.readEnd);
  let pid: number;
  try {
    pid = startProgram({
      command: 'unshare',
      args: ['--user', ...(options.withNetwork ? ['--net'] : []), '--', 'sh', '-c', 'echo ready; exec cat'],
      environment: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' },
      descriptors: new Map([
        [0, input.readEnd],
        [1, output.writeEnd],
        [2, output.writeEnd],
      ]),
    });
  } catch (error) {
    closeSync(input.writeEnd);
    throw error;
  } finally {
    closeSync(input.readEnd);
    closeSync(output.writeEnd);
  }
  const release = (): void => {
    closeSync(input.writeEnd);
    reapLater(pid);
  };
  try {
    const text = await firstLine;
    if (text !== 'ready') {
      throw new Error(text);
    }
    writeFileSync(`/proc/${String(pid)}/uid_map`, renderIdMap(map.uids));
    writeFileSync(`/proc/${String(pid)}/gid_map`, renderIdMap(map.gids));
  } catch (cause) {
    release();
    throw new SwarmError(
      'failed_precondition',
      `failed to create a user namespace (${errorMessage(cause)}): check that the sysctl user.max_user_namespaces is not 0`,
      { cause },
    );
  }
  const path = `/proc/${String(pid)}/ns`;
  return { userPath: `${path}/user`, networkPath: `${path}/net`, release };
}

/** Returns a descriptor of a new user namespace without processes, for ID-mapped mounts. */
export async function openMapNamespace(map: IdMap): Promise<number> {
  const held = await holdNamespaces(map, { withNetwork: false });
  try {
    return openSync(held.userPath, 'r');
  } finally {
    held.release();
  }
}

/** Reads a pipe until the first newline or EOF. */
function readFirstLine(fd: number): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const pipe = new Socket({ fd, readable: true, writable: false });
    pipe.setEncoding('utf8');
    pipe.on('data', (chunk: string) => {
      text += chunk;
      if (text.includes('\n')) {
        pipe.destroy();
      }
    });
    pipe.on('error', () => undefined);
    pipe.on('close', () => {
      resolve(text.trim());
    });
  });
}
