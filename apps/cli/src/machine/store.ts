import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { isErrno } from '@skep/io/fs';
import { SwarmError, parseProcStat } from '@skep/kernel';

import type { MachineRecord, MachineStatus } from './record.ts';

/** The limit of a socket path on macOS. Linux allows four more bytes. */
const SOCKET_PATH_MAX = 103;

/** Returns the data directory. Each machine stores all its files in one subdirectory. */
function dataDirectory(): string {
  const base =
    process.env['XDG_DATA_HOME'] ??
    (process.platform === 'win32' ? process.env['LOCALAPPDATA'] : undefined) ??
    join(homedir(), '.local/share');
  return join(base, 'skep');
}

export function machineDirectory(name: string): string {
  return join(dataDirectory(), 'machines', name);
}

export interface MachineSockets {
  readonly docker: string;
  readonly skep: string;
}

/** Returns the host's sockets for a machine, which are named pipes on Windows. */
export function machineSockets(name: string): MachineSockets {
  const directory = process.platform === 'win32' ? `\\\\.\\pipe\\skep-${name}` : machineDirectory(name);
  const sockets = { docker: join(directory, 'docker.sock'), skep: join(directory, 'skep.sock') };
  if (process.platform !== 'win32' && Buffer.byteLength(sockets.docker) > SOCKET_PATH_MAX) {
    throw new SwarmError(
      'failed_precondition',
      `socket path ${sockets.docker} is too long; set XDG_DATA_HOME to a shorter path`,
    );
  }
  return sockets;
}

/** Lists the machines. A directory without a record is left from an interrupted creation. */
export function machineNames(): string[] {
  const directory = join(dataDirectory(), 'machines');
  return existsSync(directory) ? readdirSync(directory).toSorted() : [];
}

export function readRecord(name: string): MachineRecord | undefined {
  return readJson(join(machineDirectory(name), 'machine.json')) as MachineRecord | undefined;
}

export function writeRecord(record: MachineRecord): void {
  writeJson(join(machineDirectory(record.name), 'machine.json'), record);
}

/** @throws SwarmError `not_found` that lists the existing machines. */
export function requireRecord(name: string): MachineRecord {
  const record = readRecord(name);
  if (record === undefined) {
    const others = machineNames();
    throw new SwarmError(
      'not_found',
      existsSync(machineDirectory(name))
        ? `machine "${name}" is incomplete; remove it with "swarm machine rm ${name}" and create it again`
        : `machine "${name}" does not exist; ${others.length === 0 ? 'create one with "swarm machine create"' : `existing machines: ${others.join(', ')}`}`,
    );
  }
  return record;
}

const statusFile = (name: string): string => join(machineDirectory(name), 'status.json');

/** Returns the status that the supervisor last wrote, or undefined if the machine is off. */
export function readStatus(name: string): MachineStatus | undefined {
  const status = readLastStatus(name);
  return status === undefined || status.phase === 'failed' || isAlive(status.keeperPid) ? status : undefined;
}

/** Returns the last status even if the supervisor is dead. Its QEMU may still be running. */
export function readLastStatus(name: string): MachineStatus | undefined {
  return readJson(statusFile(name)) as MachineStatus | undefined;
}

export function writeStatus(name: string, status: MachineStatus): void {
  writeJson(statusFile(name), status);
}

export function removeStatus(name: string): void {
  rmSync(statusFile(name), { force: true });
}

/** Whether the process is a zombie. Always false without Linux's /proc. */
function isZombie(pid: number): boolean {
  try {
    return parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8')).hasEnded;
  } catch {
    return false;
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return !isZombie(pid);
  } catch (error) {
    return isErrno(error, 'EPERM');
  }
}

function readJson(path: string): unknown {
  if (!existsSync(path)) {
    return undefined;
  }
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch (cause) {
    throw new SwarmError('data_loss', `${path} is corrupt; remove the machine and create it again`, {
      cause,
    });
  }
}

/** Writes atomically, because other processes read the file concurrently. */
function writeJson(path: string, value: unknown): void {
  mkdirSync(join(path, '..'), { recursive: true, mode: 0o700 });
  writeFileSync(`${path}.new`, `${JSON.stringify(value, undefined, 2)}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
