import { once } from 'node:events';
import { renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';

import { close } from '@skep/io/libc/file';
import { pidfdGetfd, pidfdOpen } from '@skep/io/libc/process';

import { readFileOrEmpty } from '../../process/optional-files.ts';
import { reapLater, startProgram } from '../../process/posix-spawn.ts';
import {
  formatRecord,
  isProcessAlive,
  parseRecord,
  recordProcess,
  type ProcessRecord,
} from '../../process/process-record.ts';

/** The socket's descriptor in the holder process. */
const HELD_FD = 3;

/**
 * A listening Unix socket that outlives its server, so that bind mounts of it in containers keep working. An idle
 * holder process keeps it open, and the next server copies the descriptor from there. New connections wait in the
 * backlog.
 */
export class HeldSocket {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  get #recordPath(): string {
    return `${this.#path}.holder`;
  }

  /** Listens on the previous server's socket, or on a new one. */
  async listen(server: Server): Promise<void> {
    const fd = this.#takeOver();
    if (fd !== undefined) {
      await startListening(server, { fd });
      return;
    }
    this.release();
    // Node.js unlinks the listen path when the server closes, so listen on a temporary path and rename it.
    const temporaryPath = `${this.#path}.new`;
    rmSync(temporaryPath, { force: true });
    await startListening(server, { path: temporaryPath });
    renameSync(temporaryPath, this.#path);
    this.#startHolder(server);
  }

  /** Kills the holder and removes the socket. */
  release(): void {
    this.killHolder();
    rmSync(this.#path, { force: true });
  }

  /** Kills the holder and keeps the socket, for example when systemd has taken it over. */
  killHolder(): void {
    const holder = this.#holder();
    if (holder !== undefined) {
      process.kill(holder.pid, 'SIGKILL');
    }
    rmSync(this.#recordPath, { force: true });
  }

  #holder(): ProcessRecord | undefined {
    const record = parseRecord(this.#readRecord()[0]);
    return record !== undefined && isProcessAlive(record) ? record : undefined;
  }

  /** Returns the holder's process record and the inode of its socket. */
  #readRecord(): readonly [string, string] {
    const [process = '', inode = ''] = readFileOrEmpty(this.#recordPath).split('\n');
    return [process, inode];
  }

  get #inode(): string {
    return String(statSync(this.#path, { throwIfNoEntry: false })?.ino);
  }

  #takeOver(): number | undefined {
    const holder = this.#holder();
    // Another process may have replaced the socket in the meantime.
    if (holder === undefined || this.#readRecord()[1] !== this.#inode) {
      return undefined;
    }
    const process = pidfdOpen(holder.pid, 0);
    const fd = process < 0 ? -1 : pidfdGetfd(process, HELD_FD, 0);
    if (process >= 0) {
      close(process);
    }
    return fd < 0 ? undefined : fd;
  }

  #startHolder(server: Server): void {
    const { fd } = (server as unknown as { readonly _handle: { readonly fd: number } })._handle;
    const pid = startProgram({
      command: 'sleep',
      args: ['infinity'],
      directory: '/',
      isSessionLeader: true,
      descriptors: new Map([[HELD_FD, fd]]),
      environment: { PATH: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin' },
    });
    reapLater(pid);
    writeFileSync(this.#recordPath, `${formatRecord(recordProcess(pid))}${this.#inode}\n`, { mode: 0o600 });
  }
}

/** Starts listening and resolves when the server is ready. */
export async function startListening(
  server: Server,
  address: { readonly fd: number } | { readonly path: string },
): Promise<void> {
  await once(server.listen(address), 'listening');
}

/** Whether one of the mounts binds the socket, under any of its paths. */
export function isSocketMounted(
  path: string,
  mounts: readonly { readonly type: string; readonly source: string }[],
): boolean {
  const socket = statSync(path, { throwIfNoEntry: false });
  return mounts.some(({ type, source }) => {
    const mounted = type === 'bind' ? statSync(source, { throwIfNoEntry: false }) : undefined;
    return mounted !== undefined && mounted.ino === socket?.ino && mounted.dev === socket.dev;
  });
}
