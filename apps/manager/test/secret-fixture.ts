import type { Client } from '@skep/contract';

import type { ProjectFixture } from './project-fixture.ts';

/** Returns the secrets that the tasks of a service get, by target. */
export function secretsOf(fixture: ProjectFixture, service: string): Record<string, string> {
  const tx = fixture.cluster.store.view();
  const { secrets = [] } = fixture.service(service).spec.task.container;
  return Object.fromEntries(
    secrets.map(({ secretId, file }) => [
      file.name,
      Buffer.from(tx.get('secret', secretId)!.data).toString(),
    ]),
  );
}

/** Returns everything that a user can read about the cluster, and the logs of the managers. */
export async function visibleText(fixture: ProjectFixture, api: Client, stack: string): Promise<string> {
  const tx = fixture.cluster.store.view();
  return JSON.stringify([
    fixture.cluster.store.historyAfter(0, Infinity),
    [tx.list('stack'), tx.list('service'), tx.list('deployment'), tx.list('project')],
    await api.call('listSecrets', {}),
    await api.call('getStackSource', { params: { stack } }),
    [fixture.leader.logLines, fixture.follower.logLines],
  ]);
}
