import type { ServiceView } from '@skep/contract';

import { noteWarnings, print } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';

/** Registers `swarm service pause`, `resume` and `pull`. */
export function registerRollout(service: Command): void {
  service
    .command('pause <service...>')
    .description('pause the rolling updates of services; running tasks are not affected')
    .examples('swarm service pause web')
    .handle(async ({ connection, args }) => {
      for (const name of args) {
        const { item } = await connection.client.call('pauseRollout', { params: { service: name } });
        print(`${name}: ${item.updateStatus?.message ?? ''}`);
      }
    });
  service
    .command('pull <service...>')
    .description('update services to the image that their tag currently refers to in the registry')
    .examples('swarm service pull web')
    .waitOptions('for the update to complete')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const updated: ServiceView[] = [];
      for (const name of args) {
        const params = { service: name };
        const { item, isNewer, image, warnings } = await connection.client.call('pullService', { params });
        noteWarnings(warnings);
        print(isNewer ? `${name}: ${image}` : `${name}: ${image} is up to date`);
        updated.push(...(isNewer ? [item] : []));
      }
      await waitForConvergence(connection, updated, options);
    });
  service
    .command('resume <service...>')
    .description('resume paused updates and retry their failed tasks')
    .examples('swarm service resume web')
    .waitOptions('for the updates to complete')
    .handle<WaitFlags>(async ({ connection, options, args }) => {
      const resumed: ServiceView[] = [];
      for (const name of args) {
        resumed.push((await connection.client.call('resumeRollout', { params: { service: name } })).item);
        print(name);
      }
      await waitForConvergence(connection, resumed, options);
    });
}
