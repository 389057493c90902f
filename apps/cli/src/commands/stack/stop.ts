import { LINEARIZABLE, type ServiceView } from '@skep/contract';
import type { Task } from '@skep/model';

import { retryWhileNoLeader } from '../../connection/retry.ts';
import { note, noteWarnings, print } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import { servicesOf } from '../../wait/stack-deploy.ts';
import { waitForTasksToStop } from '../../wait/task-stop.ts';
import type { Command } from '../command.ts';

/** Registers `swarm stack stop` and `swarm stack start`. */
export function registerStopAndStart(parent: Command): void {
  parent
    .command('stop <stack>')
    .description('stop all tasks of a stack, and keep its services and data')
    .examples('swarm stack stop shop')
    .waitOptions('for the tasks to stop')
    .handle<WaitFlags>(async ({ connection, options, args: [stack = ''] }) => {
      const { client } = connection;
      const { changed } = await client.call('stopStack', { params: { stack } });
      if (changed.length === 0) {
        note(`stack ${stack} is already stopped`);
      }
      noteWarnings((await servicesOf(connection, stack)).flatMap(unfinishedUpdateWarning));
      const tasks = (): Promise<readonly Task[]> =>
        client.call('listTasks', { query: { stack }, headers: LINEARIZABLE }).then(({ items }) => items);
      await waitForTasksToStop(connection, { subject: stack, tasks }, options);
      print(stack);
    });
  parent
    .command('start <stack>')
    .description('start a stopped stack')
    .examples('swarm stack start shop')
    .waitOptions('for the services to converge')
    .handle<WaitFlags>(async ({ connection, options, args: [stack = ''] }) => {
      const { changed } = await connection.client.call('startStack', { params: { stack } });
      if (changed.length === 0) {
        note(`stack ${stack} is not stopped`);
      }
      const services = await retryWhileNoLeader(() => servicesOf(connection, stack));
      await waitForConvergence(connection, services, options);
      print(stack);
    });
}

function unfinishedUpdateWarning({ spec: { name }, updateStatus }: ServiceView): string[] {
  return updateStatus?.state === 'updating' || updateStatus?.state === 'paused'
    ? [
        `the update of ${name} is unfinished, and all its tasks will start with the new version; to start the previous one, run "swarm service rollback ${name}"`,
      ]
    : [];
}
