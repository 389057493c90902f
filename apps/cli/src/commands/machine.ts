import { spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';

import { confirm, isCancel } from '@clack/prompts';
import type { Command } from 'commander';

import { SwarmError, formatBytes } from '@skep/kernel';

import { leaveContexts, removeContexts } from '../machine/contexts.ts';
import { dockerEndpointOf } from '../machine/docker-tls.ts';
import { SHELLS, environmentLines, shellOf, type Shell } from '../machine/environment.ts';
import { sshFiles } from '../machine/given.ts';
import { keepMachine } from '../machine/keeper.ts';
import { deleteMachine, stopMachine } from '../machine/lifecycle.ts';
import { folderInMachine, sshArguments } from '../machine/ssh-arguments.ts';
import {
  machineFolder,
  machineNames,
  machineSockets,
  readRecord,
  readStatus,
  requireRecord,
} from '../machine/places.ts';
import { keyOf } from '../machine/published-ports.ts';
import {
  DEFAULT_MACHINE,
  type Accelerator,
  type MachineRecord,
  type MachineStatus,
} from '../machine/record.ts';
import { note, print, printExactly, printList, type ListOptions } from '../output.ts';
import { addListOptions } from '../run.ts';
import { ProgressLine } from '../wait/progress-line.ts';
import { registerMachineCreate, startAndUse } from './machine-create.ts';

/** `swarm machine ...`: a small Linux machine with Skep in it, on a laptop. */
export function registerMachine(program: Command): void {
  const machine = program
    .command('machine')
    .description('machines: Skep in a small virtual machine of this computer');
  registerMachineCreate(machine);
  machine
    .command('start [name]')
    .description('switch a machine on; everything that ran in it runs again')
    .option('--no-use', 'leave docker and swarm with the contexts that they use')
    .action(async (given: string | undefined, { use }: { use: boolean }) => {
      const name = nameOf(given);
      requireRecord(name);
      if (readStatus(name)?.phase === 'running') {
        note(`Machine "${name}" runs already.`);
        return;
      }
      await startAndUse(name, { isUsed: use });
    });
  machine
    .command('stop [name]')
    .description('switch a machine off; what is on its disk stays')
    .option('-f, --force', 'cut its power, when it does not answer')
    .action(async (given: string | undefined, { force = false }: { force?: boolean }) => {
      const name = nameOf(given);
      requireRecord(name);
      const progress = new ProgressLine(true);
      const ran = await stopMachine(name, { isForced: force, progress });
      progress.clear();
      leaveContexts(name);
      if (ran) {
        print(name);
      } else {
        note(`Machine "${name}" was off.`);
      }
    });
  registerSsh(machine);
  registerEnv(machine);
  registerLs(machine);
  registerRm(machine);
  machine
    .command('keep <name> <accelerator>', { hidden: true })
    .description('run a machine: what start leaves in the background')
    .action((name: string, accelerator: string) => keepMachine(name, accelerator as Accelerator));
}

/** Who has one machine need not name it. */
function nameOf(given: string | undefined): string {
  const [only, ...others] = machineNames();
  return given ?? (only !== undefined && others.length === 0 ? only : DEFAULT_MACHINE);
}

/** @throws SwarmError `failed_precondition` when it is off. */
function requireRunning(name: string): MachineStatus {
  requireRecord(name);
  const status = readStatus(name);
  if (status?.phase !== 'running') {
    throw new SwarmError(
      'failed_precondition',
      `machine "${name}" is off: start it with swarm machine start ${name}`,
    );
  }
  return status;
}

function registerSsh(machine: Command): void {
  machine
    .command('ssh [name] [command...]')
    .description('open a shell in a machine, or run a command there')
    .passThroughOptions()
    .action(async (first: string | undefined, rest: readonly string[]) => {
      const isNamed = first !== undefined && readRecord(first) !== undefined;
      const name = nameOf(isNamed ? first : undefined);
      const words = isNamed || first === undefined ? rest : [first, ...rest];
      const { ports } = requireRunning(name);
      const folder = folderInMachine(process.cwd(), requireRecord(name).folders);
      const argv = sshArguments({ name, port: ports?.ssh ?? 0, files: sshFiles(name), words, folder });
      const ssh = spawn('ssh', argv, { stdio: 'inherit' });
      process.exitCode = await new Promise<number>((resolve, reject) => {
        ssh.on('error', ({ message }) => {
          reject(
            new SwarmError('failed_precondition', `ssh does not run: ${message}; install OpenSSH's client`),
          );
        });
        ssh.on('close', (code) => {
          resolve(code ?? 1);
        });
      });
    });
}

function registerEnv(machine: Command): void {
  machine
    .command('env [name]')
    .description('print what makes docker and swarm of one shell go to a machine')
    .option(`--shell <${SHELLS.join('|')}>`, 'for this shell (default: yours)')
    .option('-u, --unset', 'print what takes it back')
    .action((given: string | undefined, options: { shell?: Shell; unset?: boolean }) => {
      const name = nameOf(given);
      requireRecord(name);
      const sockets = machineSockets(name);
      const isUnset = options.unset === true;
      const { host, certFolder } = dockerEndpointOf(name);
      const tls = {
        DOCKER_TLS_VERIFY: isUnset ? undefined : '1',
        DOCKER_CERT_PATH: isUnset ? undefined : certFolder,
      };
      const variables = {
        DOCKER_HOST: isUnset ? undefined : host,
        ...(certFolder === undefined ? {} : tls),
        SKEP_HOST: isUnset ? undefined : `unix://${sockets.skep}`,
      };
      const words = [
        'swarm machine env',
        ...(isUnset ? ['--unset'] : []),
        ...(given === undefined ? [] : [given]),
      ];
      const shell = options.shell ?? shellOf(process.platform, process.env['SHELL']);
      printExactly(`${environmentLines(shell, variables, words.join(' '))}\n`);
    });
}

interface Row {
  readonly name: string;
  readonly state: string;
  readonly record?: MachineRecord;
  readonly status?: MachineStatus;
}

function registerLs(machine: Command): void {
  addListOptions(
    machine.command('ls').description('list machines, with the ports that they give'),
    'names',
  ).action((options: ListOptions) => {
    const items = machineNames().map(rowOf);
    printList(
      {
        items,
        header: ['NAME', 'STATE', 'CPUS', 'MEMORY', 'DISK', 'VERSION', 'PORTS'],
        row: ({ name, state, record, status }) => [
          name,
          state,
          record === undefined ? '' : String(record.cpus),
          record === undefined ? '' : formatBytes(record.memoryBytes),
          record === undefined ? '' : `${usedDisk(name)} of ${formatBytes(record.diskBytes)}`,
          record?.version ?? '',
          (status?.published ?? [])
            .map((port) => `${keyOf(port)}${port.problem === undefined ? '' : ' (not here)'}`)
            .join(', '),
        ],
        id: ({ name }) => name,
      },
      options,
    );
    if (options.format === 'table') {
      // Why a published port does not answer is asked here.
      items
        .flatMap(({ status }) => status?.published ?? [])
        .forEach(({ problem }) => problem !== undefined && note(problem));
    }
  });
}

function rowOf(name: string): Row {
  const record = readRecord(name);
  const status = readStatus(name);
  return {
    name,
    state: record === undefined ? 'unfinished' : (status?.phase ?? 'off'),
    ...(record === undefined ? {} : { record }),
    ...(status === undefined ? {} : { status }),
  };
}

/** What was never written takes no room. */
function usedDisk(name: string): string {
  const stat = statSync(join(machineFolder(name), 'disk.img'), { throwIfNoEntry: false });
  return formatBytes((stat?.blocks ?? 0) * 512);
}

function registerRm(machine: Command): void {
  machine
    .command('rm <name...>')
    .description('remove machines with everything in them: containers, images, volumes')
    .option('-f, --force', 'without a question, and as they are: their power is cut')
    .action(async (names: readonly string[], { force = false }: { force?: boolean }) => {
      for (const name of names) {
        if (!machineNames().includes(name)) {
          requireRecord(name);
        }
        if (!force) {
          await askFirst(name);
        }
        await removeMachine(name);
        print(name);
      }
    });
}

/** Nothing of it is left on this computer. */
export async function removeMachine(name: string): Promise<void> {
  // Its disk is thrown away: there is nothing to write in order.
  await stopMachine(name, { isForced: true, progress: new ProgressLine(false) });
  removeContexts(name);
  deleteMachine(name);
}

async function askFirst(name: string): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new SwarmError(
      'failed_precondition',
      `everything in machine "${name}" would be lost: say that you want it with --force`,
    );
  }
  const answer = await confirm({
    message: `Remove machine "${name}" with all its containers, images and volumes?`,
    initialValue: false,
  });
  if (isCancel(answer) || !answer) {
    throw new SwarmError('cancelled', `machine "${name}" stays`);
  }
}
