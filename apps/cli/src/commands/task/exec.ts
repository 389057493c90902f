import { execPath } from '@skep/contract';
import { defined } from '@skep/kernel';

import type { Command } from '../command.ts';
import { findTask } from './find-task.ts';
import { addProcessOptions, relayProcess, type ProcessOptions } from './process-relay.ts';

export function registerExec(program: Command): void {
  addProcessOptions(
    program
      .command('exec <task> [command...]')
      .description(
        'run a command or a shell in a running task on any node; a service name selects its first task',
      )
      .examples('swarm exec -it web.1 sh', 'swarm exec web.1 cat /etc/hosts'),
  ).handle<ProcessOptions>(async ({ connection, options, args }) => {
    const [name = '', ...cmd] = args;
    const isShell = cmd.length === 0;
    const task = await findTask(connection, name, { isRunning: true });
    process.exitCode = await relayProcess(connection.openSocket(execPath(task.id)), {
      target: connection.target,
      start: defined({
        t: 'start' as const,
        cmd,
        tty: (isShell ? process.stdin.isTTY : options.tty) === true,
        user: options.user,
        workingDir: options.workdir,
        env: options.env && [...options.env],
      }),
      isInteractive: isShell || options.interactive === true,
    });
  });
}
