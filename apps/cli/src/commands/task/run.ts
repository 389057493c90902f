import type { WebSocket } from 'ws';

import { RUN_UNACKED_INPUT_BYTES_MAX, runPath, type RunStartFrame } from '@skep/contract';
import { SwarmError, defined, isSwarmError, parseDurationMs, unwrap } from '@skep/kernel';
import { compareTaskStates } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { parseCount, parseCommand } from '../../flags/parse.ts';
import { note } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { addProcessOptions, relayProcess, type ProcessOptions } from './process-relay.ts';

interface RunOptions extends ProcessOptions {
  readonly entrypoint?: string;
  readonly init?: boolean;
  readonly node?: string;
  readonly slot?: string;
  readonly timeout?: string;
}

/** The exit code of `docker run` for its own errors. */
const FAILURE_EXIT_CODE = 125;
/** By error code. 124 is the code of timeout(1), and the others are those of a shell and of Docker. */
const EXIT_CODES: Readonly<Record<string, number>> = {
  timeout: 124,
  command_not_executable: 126,
  command_not_found: 127,
};
const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;
/** A slower start is reported. */
const SLOW_START_MS = 2000;

export function registerRun(program: Command): void {
  addProcessOptions(
    program
      .command('run <service> [command...]')
      .description(
        "run a command in a new one-off task with a service's image, secrets, networks and volumes",
      )
      .examples(
        'swarm run web bin/rails db:migrate',
        'swarm run -it web sh',
        'swarm run --timeout 1h db pg_dump -h db -U shop shop',
      ),
  )
    .option('--entrypoint <command>', 'override the entrypoint of the service; an empty value removes it')
    .option('--no-init', 'run the command as process 1, without an init process that forwards signals')
    .option('--node <node>', 'node to run on (default: the node with the volumes of the service)')
    .option('--slot <number>', 'slot whose volumes to mount (default: the first one)')
    .option('--timeout <duration>', 'stop the task after this time, and exit with 124 (default: no limit)')
    .failsWith(
      (error) => EXIT_CODES[isSwarmError(error) ? String(error.details['code']) : ''] ?? FAILURE_EXIT_CODE,
    )
    .handle<RunOptions>(async ({ connection, options, args }) => {
      const [service = '', ...cmd] = args;
      const isInteractive = options.interactive === true;
      if (isInteractive && options.tty === true && !process.stdin.isTTY) {
        throw new SwarmError('invalid_argument', 'the input device is not a TTY; omit --tty for piped input');
      }
      // The exit code if a reader closes stdout before the program has ended.
      process.exitCode = FAILURE_EXIT_CODE;
      process.exitCode = await run(connection, service, { start: startFrameOf(cmd, options), isInteractive });
    });
}

function startFrameOf(cmd: string[], options: RunOptions): RunStartFrame {
  const { entrypoint, timeout } = options;
  return defined<RunStartFrame>({
    t: 'start',
    cmd,
    entrypoint: entrypoint === undefined ? undefined : parseCommand(entrypoint),
    // As in Docker, a name without a value passes on the local variable.
    env: options.env?.flatMap((line) => {
      const value = process.env[line];
      return line.includes('=') ? [line] : value === undefined ? [] : [`${line}=${value}`];
    }),
    user: options.user,
    workingDir: options.workdir,
    init: options.init === false ? false : undefined,
    tty: options.tty === true,
    node: options.node,
    slot: parseCount('--slot', options.slot),
    timeoutMs: timeout === undefined ? undefined : Math.ceil(unwrap(parseDurationMs(timeout))),
  });
}

async function run(
  connection: Connection,
  service: string,
  relay: { readonly start: RunStartFrame; readonly isInteractive: boolean },
): Promise<number> {
  const socket = connection.openSocket(runPath(service));
  let timer: NodeJS.Timeout | undefined;
  let restoreSignals: (() => void) | undefined;
  try {
    return await relayProcess(socket, {
      ...relay,
      target: connection.target,
      inputWindowBytes: RUN_UNACKED_INPUT_BYTES_MAX,
      onStarted: ({ taskId = '', node }) => {
        restoreSignals = stopOnSignal(socket);
        timer = setTimeout(() => void reportSlowStart(connection, taskId, node), SLOW_START_MS);
      },
    });
  } finally {
    clearTimeout(timer);
    restoreSignals?.();
  }
}

/** The first signal stops the task gracefully. The second one ends this process, and the cluster stops the task. */
function stopOnSignal(socket: WebSocket): () => void {
  const restore = (): void => STOP_SIGNALS.forEach((signal) => process.off(signal, stop));
  const stop = (): void => {
    restore();
    socket.send(JSON.stringify({ t: 'close' }));
  };
  STOP_SIGNALS.forEach((signal) => process.on(signal, stop));
  return restore;
}

async function reportSlowStart({ client }: Connection, taskId: string, node: string): Promise<void> {
  // The run itself reports any failure.
  const task = await client.call('getTask', { params: { task: taskId } }).catch(() => undefined);
  if (task !== undefined && compareTaskStates(task.status.state, 'ready') < 0) {
    note(`Waiting for ${node} to pull the image and create the container...\r`);
  }
}
