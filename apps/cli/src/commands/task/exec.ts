import { execPath, type ExecClientFrame, type ExecServerFrame } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { controlOutputFlow } from '../../connection/output-flow.ts';
import { collect, type Command } from '../command.ts';
import { findTask } from './find-task.ts';

interface ExecOptions {
  readonly interactive?: boolean;
  readonly tty?: boolean;
  readonly user?: string;
  readonly workdir?: string;
  readonly env?: readonly string[];
}

export function registerExec(program: Command): void {
  program
    .command('exec <task> [command...]')
    .description(
      'run a command or a shell in a running task on any node; a service name selects its first task',
    )
    .examples('swarm exec -it web.1 sh', 'swarm exec web.1 cat /etc/hosts')
    .option('-i, --interactive', 'keep stdin open')
    .option('-t, --tty', 'allocate a pseudo-TTY')
    .option('-u, --user <name>', 'user name or UID, with an optional :group')
    .option('-w, --workdir <path>', 'working directory in the container')
    .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
    .handle<ExecOptions>(async ({ connection, options, args }) => {
      const [name = '', ...command] = args;
      const isShell = command.length === 0;
      const effective: ExecOptions = isShell
        ? { ...options, tty: process.stdin.isTTY, interactive: true }
        : options;
      const task = await findTask(connection, name, { isRunning: true });
      process.exitCode = await execute(connection, task.id, command, effective);
    });
}

function execute(
  connection: Connection,
  taskId: string,
  command: string[],
  options: ExecOptions,
): Promise<number> {
  const socket = connection.openSocket(execPath(taskId));
  const acknowledge = controlOutputFlow(socket);
  const isTty = options.tty === true;
  const send = (frame: ExecClientFrame): void => socket.send(JSON.stringify(frame));
  const size = (): { cols: number; rows: number } => ({
    cols: process.stdout.columns || 80,
    rows: process.stdout.rows || 24,
  });
  const onResize = (): void => send({ t: 'resize', ...size() });
  return new Promise<number>((resolve, reject) => {
    let exitCode = 1;
    socket.on('open', () => {
      send({
        t: 'start',
        cmd: command,
        tty: isTty,
        ...(isTty ? size() : {}),
        ...(options.user === undefined ? {} : { user: options.user }),
        ...(options.workdir === undefined ? {} : { workingDir: options.workdir }),
        ...(options.env === undefined ? {} : { env: [...options.env] }),
      });
      if (options.interactive === true) {
        if (isTty && process.stdin.isTTY) {
          process.stdin.setRawMode(true);
          process.stdout.on('resize', onResize);
        }
        process.stdin.on('data', (chunk: Buffer) => {
          process.stdin.pause();
          socket.send(chunk, (error) => {
            if (!(error instanceof Error)) {
              process.stdin.resume();
            }
          });
        });
        process.stdin.on('end', () => send({ t: 'eof' }));
      } else {
        send({ t: 'eof' });
      }
    });
    socket.on('message', (data: Buffer, isBinary: boolean) => {
      if (isBinary) {
        writeOutput(data, isTty);
        acknowledge(data.length);
        return;
      }
      const frame = JSON.parse(data.toString()) as ExecServerFrame;
      if (frame.t === 'exit') {
        exitCode = frame.code;
        socket.close();
      } else if (frame.t === 'err') {
        reject(new SwarmError('failed_precondition', frame.message));
        socket.close();
      }
    });
    socket.on('error', (error) =>
      reject(new SwarmError('unavailable', `lost the connection to the task: ${error.message}`)),
    );
    socket.on('close', () => resolve(exitCode));
  }).finally(() => {
    process.stdout.off('resize', onResize);
    if (process.stdin.isTTY) {
      process.stdin.setRawMode(false);
    }
    process.stdin.destroy();
  });
}

function writeOutput(data: Buffer, isTty: boolean): void {
  if (isTty) {
    process.stdout.write(data);
  } else {
    (data[0] === 2 ? process.stderr : process.stdout).write(data.subarray(1));
  }
}
