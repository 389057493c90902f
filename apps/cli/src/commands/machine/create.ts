import { cpus, homedir, totalmem } from 'node:os';

import { SwarmError, formatDurationMs, isSwarmError } from '@skep/kernel';

import { connect, type Connection } from '../../connection/connection.ts';
import { ACCELERATOR_NAMES, chooseAccelerator } from '../../machine/accelerator.ts';
import { checkContexts, removeContexts, useContexts } from '../../machine/contexts.ts';
import { writeGuestConfig } from '../../machine/guest-config.ts';
import { findImage, imageDirectories, readImage, unpackImage } from '../../machine/image.ts';
import { deleteMachine, createMachineDirectory, startMachine, stopMachine } from '../../machine/lifecycle.ts';
import { MACHINE_ADDRESS, canShareDirectories, imageArchitectureOf } from '../../machine/qemu-arguments.ts';
import {
  DEFAULT_MACHINE,
  checkMachineName,
  type MachineRecord,
  type MachineStatus,
} from '../../machine/record.ts';
import { sharedDirectories } from '../../machine/shared-directories.ts';
import { resolveMachineSize, type SizeFlags } from '../../machine/size.ts';
import { machineDirectory, machineSockets, writeRecord } from '../../machine/store.ts';
import { note, print } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { collect, type Command } from '../command.ts';

const INIT_ATTEMPTS = 5;

interface CreateOptions extends SizeFlags {
  readonly image?: string;
  readonly share?: readonly string[];
  readonly listen: string;
  readonly use: boolean;
}

export function registerMachineCreate(machine: Command): void {
  machine
    .command('create [name]')
    .description('create and start a machine, and make it the current context of docker and swarm')
    .examples('swarm machine create', 'swarm machine create --cpus 2 --memory 4g --disk 20g work')
    .option('--cpus <cpus>', "number of CPUs (default: half of this computer's CPUs, at most 4)")
    .option(
      '--memory <bytes>',
      "memory size, such as 4g (default: a quarter of this computer's memory, from 2g to 8g)",
    )
    .option('--disk <bytes>', 'maximum disk size (default: 60g)')
    .option(
      '--share <path>',
      'directory to share with the machine at the same path; append :ro for read-only, or use "none" (repeatable; default: your home directory)',
      collect,
    )
    .option(
      '--listen <ip>',
      'local address for published ports; 0.0.0.0 exposes them to your network',
      '127.0.0.1',
    )
    .option(
      '--image <file>',
      'machine image, built by "npm run package -- --only machine" (default: the newest one found)',
    )
    .option('--no-use', 'do not change the current context of docker and swarm')
    .action(async (name: string | undefined, options: CreateOptions) => {
      await createMachine(name ?? DEFAULT_MACHINE, options);
    });
}

async function createMachine(name: string, options: CreateOptions): Promise<void> {
  checkMachineName(name);
  const platform = { os: process.platform, arch: process.arch };
  const shape = resolveMachineSize(options, { cpus: cpus().length, memoryBytes: totalmem() });
  const isSharing = canShareDirectories(platform);
  if (!isSharing && options.share !== undefined && options.share[0] !== 'none') {
    throw new SwarmError(
      'unimplemented',
      '--share is not supported on Windows, where QEMU cannot share directories; use "docker cp", or add the files to an image',
    );
  }
  const folders = isSharing ? sharedDirectories(options.share, homedir()) : [];
  const image = await readImage(
    options.image ??
      findImage(imageDirectories(process.argv[1] ?? ''), imageArchitectureOf(platform) ?? 'amd64'),
  );
  // Check the prerequisites before creating anything.
  await chooseAccelerator(image.architecture);
  machineSockets(name);
  checkContexts(name);
  createMachineDirectory(name);
  const interruption = new AbortController();
  const interrupt = (): void => {
    interruption.abort(new SwarmError('cancelled', `creation of machine "${name}" was cancelled`));
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  const record: MachineRecord = {
    name,
    version: image.version,
    architecture: image.architecture,
    ...shape,
    listen: options.listen,
    folders,
  };
  const progress = new ProgressLine(true);
  try {
    await withElapsedTime(
      (time) => {
        progress.show(`Extracting the disk image of ${name} (${time})`);
      },
      () =>
        unpackImage({
          image,
          directory: machineDirectory(name),
          diskBytes: shape.diskBytes,
          signal: interruption.signal,
        }),
    );
    writeGuestConfig(record);
    writeRecord(record);
    await startAndUse(name, { isUsed: options.use, isNew: true, signal: interruption.signal });
  } catch (error) {
    progress.clear();
    // Clean up a machine that never started.
    await removeMachine(name);
    throw interruption.signal.aborted && !isSwarmError(error) ? interruption.signal.reason : error;
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

/** Removes a machine with its files and contexts. */
export async function removeMachine(name: string): Promise<void> {
  // The disk is deleted, so a clean shutdown is unnecessary.
  await stopMachine(name, { isForced: true, progress: new ProgressLine(false) });
  removeContexts(name);
  deleteMachine(name);
}

/** Runs `work` and reports the elapsed time every second. */
async function withElapsedTime(report: (time: string) => void, work: () => Promise<void>): Promise<void> {
  let seconds = 1;
  report('1s');
  const timer = setInterval(() => {
    seconds += 1;
    report(formatDurationMs(seconds * 1000));
  }, 1000);
  try {
    await work();
  } finally {
    clearInterval(timer);
  }
}

/** Starts a machine, initializes the cluster on a new one, and prints the next steps. */
export async function startAndUse(
  name: string,
  options: { readonly isUsed: boolean; readonly isNew?: boolean; readonly signal?: AbortSignal },
): Promise<void> {
  const progress = new ProgressLine(true);
  const signal = options.signal ?? new AbortController().signal;
  const { status, choice } = await startMachine(name, { progress, signal });
  const connection = connect({ kind: 'socket', socketPath: machineSockets(name).skep });
  let consolePath = '';
  if (options.isNew === true) {
    progress.show(`Initializing the cluster on ${name}`);
    await initCluster(connection);
    const { token } = await connection.client.call('createSetupToken', {});
    consolePath = `/setup#token=${token}`;
  }
  progress.clear();
  const isDocker = options.isUsed && useContexts(name);
  print(`Machine "${name}" is running (${ACCELERATOR_NAMES[choice.accelerator]}).`);
  printNextSteps(name, { ...options, isDocker, consoleUrl: `${consoleOf(status)}${consolePath}` });
}

/** Retries `init`: under emulation, the agent's first connection to its manager can time out. */
async function initCluster(connection: Connection): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await connection.local('POST', '/local/v1/init', { advertiseAddr: MACHINE_ADDRESS });
      return;
    } catch (error) {
      const isTimeout = isSwarmError(error) && ['deadline_exceeded', 'unavailable'].includes(error.code);
      if (!isTimeout || attempt === INIT_ATTEMPTS) {
        throw error;
      }
    }
  }
}

function consoleOf({ ports }: MachineStatus): string {
  return `https://localhost:${String(ports?.console)}`;
}

function printNextSteps(
  name: string,
  setup: { readonly isUsed: boolean; readonly isDocker: boolean; readonly consoleUrl: string },
): void {
  if (!setup.isUsed) {
    print(`To use it in this shell: eval "$(swarm machine env ${name})"`);
  } else if (setup.isDocker) {
    print('It is now the current context of docker and swarm. Try "docker ps" or "swarm node ls".');
  } else {
    print(
      'It is now the current context of swarm. Try "swarm node ls". The docker CLI is not installed; to connect another Docker client, run:',
    );
    print(`eval "$(swarm machine env ${name})"`);
  }
  print(`Console: ${setup.consoleUrl}`);
  const host = process.env['DOCKER_HOST'] ?? process.env['DOCKER_CONTEXT'];
  if (setup.isDocker && host !== undefined) {
    note(
      `DOCKER_HOST or DOCKER_CONTEXT is set to ${host} in this shell and overrides the docker context. Unset it to use the machine.`,
    );
  }
}
