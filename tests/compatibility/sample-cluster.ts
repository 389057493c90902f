import { expect, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';
import { mustCall, type Host } from '@skep/lab';

import type { LabFixture } from '../integration/lab-fixture.ts';

/** Options for `vi.waitFor` that leave enough time on a saturated machine. */
export const EVENTUALLY = { timeout: 90_000, interval: 250 };
/** What the service `web` serves: its config, its secret, and the file in its volume. */
export const PAGE = 'a text\na secret\na volume\n';

export const get = (host: Host, path: string): Promise<unknown> =>
  mustCall(host.paths.apiSocket, { method: 'GET', path });
export const post = (host: Host, path: string, body: object): Promise<unknown> =>
  mustCall(host.paths.apiSocket, { method: 'POST', path, body });
const inspect = (host: Host, path: string): Promise<unknown> =>
  mustCall(host.paths.dockerSocket, { method: 'GET', path });

/** Creates a user, a network, a secret and a config. */
export async function createResources(host: Host): Promise<void> {
  await post(host, '/api/v1/users', { name: 'ann', role: 'viewer', password: 'correct horse battery' });
  await post(host, '/api/v1/networks', { name: 'front', driver: 'overlay', attachable: true });
  await post(host, '/api/v1/secrets', { name: 'word', data: btoa('a secret\n') });
  await post(host, '/api/v1/configs', { name: 'text', data: btoa('a text\n') });
}

/** Flags of `docker service create` that use the resources and the volume `data`. */
export const RESOURCE_FLAGS =
  '--network front --secret word --config source=text,target=/text --mount type=volume,source=data,target=/data';

/**
 * Creates the global service `web` with two revisions, a stack without tasks, and the container `alone` on h1, which
 * logs consecutive numbers.
 */
export async function createWorkloads(fixture: LabFixture): Promise<void> {
  const docker = (...args: readonly string[]): Promise<string> => fixture.dockerOk('h1', ...args);
  for (const { paths } of fixture.lab.hosts) {
    const write = 'echo a volume >/data/file';
    await fixture.dockerOk(
      paths.name,
      'run --rm --network none -v data:/data',
      fixture.image,
      'sh',
      '-c',
      write,
    );
  }
  const serve = 'mkdir /www; cat /text /run/secrets/word /data/file >/www/index.html; exec httpd -f -h /www';
  await docker(
    `service create --detach --name web --mode global --publish 8080:80 ${RESOURCE_FLAGS}`,
    ...[fixture.image, 'sh', '-c', serve],
  );
  const count = String(fixture.lab.hosts.length);
  await fixture.waitReplicas('h1', 'web', `${count}/${count}`, EVENTUALLY.timeout);
  await docker('service update --detach --label-add a=b web');
  await docker('node update --label-add zone=a', `h${count}`);
  const counter = 'while :; do echo $((i += 1)); sleep 0.5; done';
  await docker('run --detach --name alone --restart always', fixture.image, 'sh', '-c', counter);
  await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'PUT',
    path: '/api/v1/stacks/shop',
    body: { source: `services:\n  idle:\n    image: ${fixture.image}\n    deploy: {replicas: 0}\n` },
  });
}

/** Returns the replicated state from a manager. Later versions may add keys, so compare it with `toMatchObject`. */
export async function readState(host: Host): Promise<object> {
  const list = async (kind: string, keys: readonly string[]): Promise<object[]> => {
    const { items } = (await get(host, `/api/v1/${kind}`)) as { items: Record<string, unknown>[] };
    return items
      .toSorted((a, b) => String(a['id']).localeCompare(String(b['id'])))
      .map((item) => Object.fromEntries(Object.entries(item).filter(([key]) => keys.includes(key))));
  };
  const { items: nodes } = (await get(host, '/api/v1/nodes?nodeLabel=zone=a')) as ResponseOf<'listNodes'>;
  const { data } = (await get(host, '/api/v1/configs/text')) as ResponseOf<'getConfig'>;
  const { source } = (await get(host, '/api/v1/stacks/shop/source')) as ResponseOf<'getStackSource'>;
  return {
    users: await list('users', ['id', 'name', 'role']),
    services: await list('services', ['id', 'spec', 'previousSpec', 'endpoint']),
    networks: await list('networks', ['id', 'spec', 'ipam']),
    secrets: await list('secrets', ['id', 'spec']),
    configs: await list('configs', ['id', 'spec']),
    labelledNodes: nodes.map(({ id }) => id),
    configData: data,
    stackSource: source,
  };
}

/** Returns the audit log and the revisions of `web` from a manager's database. */
export async function readHistory(host: Host): Promise<string[]> {
  const audit = (await get(host, '/api/v1/audit?limit=1000')) as ResponseOf<'listAudit'>;
  expect(audit.source).toBe('database');
  const revisions = (await get(host, '/api/v1/services/web/revisions')) as ResponseOf<'listServiceRevisions'>;
  return [
    ...audit.items.map(({ id, action }) => `${id} ${action}`),
    ...revisions.items.map(({ revision }) => `revision ${String(revision)}`),
  ];
}

/** Like {@link readHistory}, once the database has the last change of {@link createWorkloads}. */
export function waitForHistory(host: Host): Promise<string[]> {
  return vi.waitFor(async () => {
    const history = await readHistory(host);
    expect(history).toContainEqual(expect.stringContaining(' stack.deploy'));
    return history;
  }, EVENTUALLY);
}

/** Returns the name, ID and start time of each running container of a host. */
export async function readContainers(host: Host): Promise<string[]> {
  const listed = (await inspect(host, '/containers/json')) as { Id: string }[];
  const lines = listed.map(async ({ Id }) => {
    const found = await inspect(host, `/containers/${Id}/json`);
    const { Name, State } = found as { Name: string; State: { StartedAt: string } };
    return `${Name} ${Id} ${State.StartedAt}`;
  });
  return (await Promise.all(lines)).sort();
}

/** Requests the page of `web` through the routing mesh of a host. */
export async function fetchPage(fixture: LabFixture, host: Host): Promise<string> {
  return (await fixture.client('wget', '-qO-', '-T5', '-t1', `http://${host.paths.address}:8080/`)).stdout;
}
