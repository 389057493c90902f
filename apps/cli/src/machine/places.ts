import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { SwarmError, parseProcStat } from '@skep/kernel';

import type { MachineRecord, MachineStatus } from './record.ts';

/** Longest path of a socket on macOS; Linux allows four bytes more. */
const SOCKET_PATH_MAX = 103;

/** Where the files of machines are: all that a machine has is in its folder. */
function dataFolder(): string {
  const base =
    process.env['XDG_DATA_HOME'] ??
    (process.platform === 'win32' ? process.env['LOCALAPPDATA'] : undefined) ??
    join(homedir(), '.local/share');
  return join(base, 'skep');
}

export function machineFolder(name: string): string {
  return join(dataFolder(), 'machines', name);
}

export interface MachineSockets {
  readonly docker: string;
  readonly skep: string;
}

/** The sockets of a machine on the laptop; on Windows named pipes. */
export function machineSockets(name: string): MachineSockets {
  const folder = process.platform === 'win32' ? `\\\\.\\pipe\\skep-${name}` : machineFolder(name);
  const sockets = { docker: join(folder, 'docker.sock'), skep: join(folder, 'skep.sock') };
  if (process.platform !== 'win32' && Buffer.byteLength(sockets.docker) > SOCKET_PATH_MAX) {
    throw new SwarmError(
      'failed_precondition',
      `socket path ${sockets.docker} is too long; set XDG_DATA_HOME to a shorter path`,
    );
  }
  return sockets;
}

/** The machines there are, by name. A folder without a record is one whose creation was cut off. */
export function machineNames(): string[] {
  const folder = join(dataFolder(), 'machines');
  return existsSync(folder) ? readdirSync(folder).toSorted() : [];
}

export function readRecord(name: string): MachineRecord | undefined {
  return readJson(join(machineFolder(name), 'machine.json')) as MachineRecord | undefined;
}

export function writeRecord(record: MachineRecord): void {
  writeJson(join(machineFolder(record.name), 'machine.json'), record);
}

/** @throws SwarmError `not_found` that tells which there are. */
export function requireRecord(name: string): MachineRecord {
  const record = readRecord(name);
  if (record === undefined) {
    const others = machineNames();
    throw new SwarmError(
      'not_found',
      existsSync(machineFolder(name))
        ? `machine "${name}" is incomplete; remove it with "swarm machine rm ${name}" and create it again`
        : `machine "${name}" does not exist; ${others.length === 0 ? 'create one with "swarm machine create"' : `existing machines: ${others.join(', ')}`}`,
    );
  }
  return record;
}

const statusFile = (name: string): string => join(machineFolder(name), 'status.json');

/** What the keeper of a machine last told; undefined when the machine is off. */
export function readStatus(name: string): MachineStatus | undefined {
  const status = readJson(statusFile(name)) as MachineStatus | undefined;
  return status === undefined || status.phase === 'failed' || isAlive(status.keeperPid) ? status : undefined;
}

/** The same of a keeper that is no more, whose qemu may still run. */
export function readLastStatus(name: string): MachineStatus | undefined {
  return readJson(statusFile(name)) as MachineStatus | undefined;
}

export function writeStatus(name: string, status: MachineStatus): void {
  writeJson(statusFile(name), status);
}

export function removeStatus(name: string): void {
  rmSync(statusFile(name), { force: true });
}

/** Ended, and its parent has yet to hear of it. Other systems than Linux have no such file. */
function hasEnded(pid: number): boolean {
  try {
    return parseProcStat(readFileSync(`/proc/${String(pid)}/stat`, 'utf8')).hasEnded;
  } catch {
    return false;
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return !hasEnded(pid);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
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

/** In one step, for others read it meanwhile. */
function writeJson(path: string, value: unknown): void {
  mkdirSync(join(path, '..'), { recursive: true, mode: 0o700 });
  writeFileSync(`${path}.new`, `${JSON.stringify(value, undefined, 2)}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
