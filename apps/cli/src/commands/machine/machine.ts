import { statSync } from 'node:fs';
import { join } from 'node:path';

import { confirm, isCancel } from '@clack/prompts';

import { spawn, waitForExit } from '@skep/io/process';
import { defined, errorMessage, formatBytes, SwarmError } from '@skep/kernel';

import { leaveContexts } from '../../machine/contexts.ts';
import { dockerEndpointOf } from '../../machine/docker-tls.ts';
import { SHELLS, environmentLines, detectShell, type Shell } from '../../machine/environment.ts';
import { sshFiles } from '../../machine/guest-config.ts';
import { stopMachine } from '../../machine/lifecycle.ts';
import { keyOf } from '../../machine/published-ports.ts';
import {
  DEFAULT_MACHINE,
  type Accelerator,
  type MachineRecord,
  type MachineStatus,
} from '../../machine/record.ts';
import { directoryInMachine, sshArguments } from '../../machine/ssh-arguments.ts';
import {
  machineDirectory,
  machineNames,
  machineSockets,
  readRecord,
  readStatus,
  requireRecord,
} from '../../machine/store.ts';
import { superviseMachine } from '../../machine/supervisor.ts';
import { note, print, printRaw, printList, type ListOptions } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import type { Command } from '../command.ts';
import { registerMachineCreate, removeMachine, startAndUse } from './create.ts';

/** Registers `swarm machine`, which manages local Linux VMs that run Skep. */
export function registerMachine(program: Command): void {
  const machine = program.command('machine').description('manage local virtual machines that run Skep');
  registerMachineCreate(machine);
  machine
    .command('start [name]')
    .description('start a machine and its workloads')
    .examples('swarm machine start')
    .option('--no-use', 'do not change the current context of docker and swarm')
    .action(async (nameArg: string | undefined, { use }: { use: boolean }) => {
      const name = requireMachine(nameArg);
      if (readStatus(name)?.phase === 'running') {
        note(`Machine "${name}" is already running.`);
        return;
      }
      await startAndUse(name, { isUsed: use });
    });
  machine
    .command('stop [name]')
    .description('stop a machine and keep its disk')
    .examples('swarm machine stop work')
    .option('-f, --force', 'power off immediately, without a clean shutdown')
    .action(async (nameArg: string | undefined, { force = false }: { force?: boolean }) => {
      const name = requireMachine(nameArg);
      const progress = new ProgressLine(true);
      const wasRunning = await stopMachine(name, { isForced: force, progress });
      progress.clear();
      leaveContexts(name);
      if (wasRunning) {
        print(name);
      } else {
        note(`Machine "${name}" is already stopped.`);
      }
    });
  registerSsh(machine);
  registerEnv(machine);
  registerLs(machine);
  registerRm(machine);
  machine
    .command('keep <name> <accelerator>', { hidden: true })
    .description('run the background process of a machine (used by "machine start")')
    .action((name: string, accelerator: string) => superviseMachine(name, accelerator as Accelerator));
}

/** Returns the name of an existing machine. The argument is optional when there is exactly one machine. */
function requireMachine(nameArg: string | undefined): string {
  const [only, ...others] = machineNames();
  const name = nameArg ?? (only !== undefined && others.length === 0 ? only : DEFAULT_MACHINE);
  requireRecord(name);
  return name;
}

/** @throws SwarmError `failed_precondition` if the machine is not running. */
function requireRunning(name: string): MachineStatus {
  const status = readStatus(name);
  if (status?.phase !== 'running') {
    throw new SwarmError(
      'failed_precondition',
      `machine "${name}" is not running; start it with "swarm machine start ${name}"`,
    );
  }
  return status;
}

function registerSsh(machine: Command): void {
  machine
    .command('ssh [name] [command...]')
    .description('open a shell or run a command in a machine')
    .examples('swarm machine ssh', 'swarm machine ssh work journalctl -u skep')
    .passThroughOptions()
    .action(async (first: string | undefined, rest: readonly string[]) => {
      const isNamed = first !== undefined && readRecord(first) !== undefined;
      const name = requireMachine(isNamed ? first : undefined);
      const command = isNamed || first === undefined ? rest : [first, ...rest];
      const { ports } = requireRunning(name);
      const directory = directoryInMachine(process.cwd(), requireRecord(name).folders);
      const argv = sshArguments({ name, port: ports?.ssh ?? 0, files: sshFiles(name), command, directory });
      const ssh = spawn('ssh', argv, { stdio: 'inherit' });
      const { exitCode } = await waitForExit(ssh).catch((error: unknown) => {
        throw new SwarmError(
          'failed_precondition',
          `cannot run ssh: ${errorMessage(error)}; install the OpenSSH client`,
        );
      });
      process.exitCode = exitCode ?? 1;
    });
}

function registerEnv(machine: Command): void {
  machine
    .command('env [name]')
    .description('print the shell commands that point docker and swarm at a machine')
    .examples('eval "$(swarm machine env work)"')
    .option(`--shell <${SHELLS.join('|')}>`, 'shell syntax (default: detected)')
    .option('-u, --unset', 'print the commands that unset the variables')
    .action((nameArg: string | undefined, options: { shell?: Shell; unset?: boolean }) => {
      const name = requireMachine(nameArg);
      const sockets = machineSockets(name);
      const isUnset = options.unset === true;
      const { host, certDirectory } = dockerEndpointOf(name);
      const tls = {
        DOCKER_TLS_VERIFY: isUnset ? undefined : '1',
        DOCKER_CERT_PATH: isUnset ? undefined : certDirectory,
      };
      const variables = {
        DOCKER_HOST: isUnset ? undefined : host,
        ...(certDirectory === undefined ? {} : tls),
        SKEP_HOST: isUnset ? undefined : `unix://${sockets.skep}`,
      };
      const command = [
        'swarm machine env',
        ...(isUnset ? ['--unset'] : []),
        ...(nameArg === undefined ? [] : [nameArg]),
      ];
      const shell = options.shell ?? detectShell(process.platform, process.env['SHELL']);
      printRaw(`${environmentLines(shell, variables, command.join(' '))}\n`);
    });
}

interface Row {
  readonly name: string;
  readonly state: string;
  readonly record?: MachineRecord;
  readonly status?: MachineStatus;
}

function registerLs(machine: Command): void {
  machine
    .command('ls')
    .description('list machines and their published ports')
    .examples('swarm machine ls')
    .listOptions('names')
    .action((options: ListOptions) => {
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
            portsOf(status),
          ],
          id: ({ name }) => name,
        },
        options,
      );
      if (options.format === 'table') {
        // Explain the published ports that are not forwarded.
        items
          .flatMap(({ status }) => status?.published ?? [])
          .forEach(({ problem }) => problem !== undefined && note(problem));
      }
    });
}

function portsOf(status: MachineStatus | undefined): string {
  return (status?.published ?? [])
    .map((port) => `${keyOf(port)}${port.problem === undefined ? '' : ' (not forwarded)'}`)
    .join(', ');
}

function rowOf(name: string): Row {
  const record = readRecord(name);
  const status = readStatus(name);
  const state = record === undefined ? 'unfinished' : (status?.phase ?? 'off');
  return defined({ name, state, record, status });
}

/** Returns the allocated size of the sparse disk image. */
function usedDisk(name: string): string {
  const stat = statSync(join(machineDirectory(name), 'disk.img'), { throwIfNoEntry: false });
  return formatBytes((stat?.blocks ?? 0) * 512);
}

function registerRm(machine: Command): void {
  machine
    .command('rm <name...>')
    .description('remove machines, with their containers, images and volumes')
    .examples('swarm machine rm work')
    .option('-f, --force', 'do not prompt for confirmation')
    .action(async (names: readonly string[], { force = false }: { force?: boolean }) => {
      for (const name of names) {
        if (!machineNames().includes(name)) {
          requireRecord(name);
        }
        if (!force) {
          await confirmRemoval(name);
        }
        await removeMachine(name);
        print(name);
      }
    });
}

async function confirmRemoval(name: string): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new SwarmError(
      'failed_precondition',
      `removing machine "${name}" deletes all its data; add --force to confirm`,
    );
  }
  const response = await confirm({
    message: `Remove machine "${name}" with all its containers, images and volumes?`,
    initialValue: false,
  });
  if (isCancel(response) || !response) {
    throw new SwarmError('cancelled', `machine "${name}" was not removed`);
  }
}
