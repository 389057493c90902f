import { expect, test } from 'vitest';

import type { DockerGrant } from '@skep/contract';

import type { EngineEvent } from '../../engine/api/engine-api.ts';
import type { DockerApiContext } from '../context.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';
import { ProjectFilter } from './project-filter.ts';
import { ProjectHost } from './project-host.ts';
import { RemoteConnection } from './remote-connection.ts';

const ALL = ['staging', 'vault'];
const labelsOf = (service: string) => ({ 'com.docker.swarm.service.name': service });
const containers = [
  { id: 'a', name: 'staging--web.1.a', imageId: 'shared', labels: labelsOf('staging--web') },
  { id: 'b', name: 'vault--db.1.b', imageId: 'postgres', labels: labelsOf('vault--db') },
  { id: 'c', name: 'a--b.1.c', imageId: 'shared', labels: labelsOf('a--b') },
].map((each) => ({ ...each, networkMode: 'bridge', interfaces: [], mounts: [] }));
const volumes = [
  { name: 'staging--data', isAnonymous: false, usedBy: [] },
  { name: 'vault--data', isAnonymous: false, usedBy: [] },
  { name: 'data', isAnonymous: false, usedBy: [] },
  { name: 'b'.repeat(64), isAnonymous: true, usedBy: ['b'] },
];
const images = [
  { id: 'shared', tags: ['nginx:1', 'vault--copy:1'], digests: [] },
  { id: 'postgres', tags: ['postgres:1'], digests: [] },
  { id: 'built', tags: ['staging--web:1'], digests: [] },
];
const find = <T extends object>(all: readonly T[], ref: string): Promise<T | undefined> =>
  Promise.resolve(all.find((each) => Object.values(each).includes(ref)));
const context = {
  engine: {
    containers: { list: () => Promise.resolve(containers), inspect: (ref: string) => find(containers, ref) },
    images: { list: () => Promise.resolve(images), inspect: (ref: string) => find(images, ref) },
    execs: { inspect: (containerId: string) => ({ containerId }) },
    volumes: {
      list: () => Promise.resolve(volumes),
      inspect: (name: string) => find(volumes, name),
      prune: ({ isPrunable }: { isPrunable: (volume: object) => boolean }) =>
        Promise.resolve({ names: volumes.filter(isPrunable).map(({ name }) => name) }),
    },
  },
  networks: {},
} as unknown as DockerApiContext;

const hostOf = (selected: string, hasRole = true): ProjectHost =>
  new ProjectHost(context, () => new ProjectFilter({ selected, hasRole, all: ALL }));

test.each([
  ['staging', true, ['web.1.a', 'nginx:1', 'staging--web:1', 'staging--data']],
  ['default', true, ['a--b.1.c', 'nginx:1', 'data']],
  ['default', false, []],
])('lists and prunes of %s (with a role: %s) cover only its objects', async (project, hasRole, names) => {
  const { engine } = hostOf(project, hasRole).context();
  expect([
    ...(await engine.containers.list()).map(({ name }) => name),
    ...(await engine.images.list()).flatMap(({ tags }) => tags),
    ...(await engine.volumes.prune()).names,
  ]).toEqual(names);
});

test.each([
  ['/containers/{name}/exec', 'b'],
  ['/containers/{name}/stats', 'vault--db.1.b'],
  ['/exec/{id}/start', 'b'],
  ['/images/{name*}/history', 'postgres'],
  ['/images/{name*}', 'vault--copy:1'],
  ['/volumes/{name}', 'vault--data'],
  ['/volumes/{name}', 'b'.repeat(64)],
])('%s does not find %s in the default project', async (path, ref) => {
  const request = hostOf('default').resolveParams(path, { name: ref, id: ref });
  await expect(request).rejects.toMatchObject({ code: 'not_found' });
});

test('the events of a project are hidden before the next check reports the project', async () => {
  let all = ['staging'];
  const authorize = (): Promise<DockerGrant> =>
    Promise.resolve({
      role: 'viewer',
      permissions: [],
      isMasked: false,
      projects: { selected: 'default', hasRole: true, all },
    });
  const swarm = { call: () => undefined } as unknown as SwarmApi;
  const connection = new RemoteConnection({ authorize, swarmOf: () => swarm }, { sha256: '', address: '' });
  connection.restrict(context, () => []);
  await connection.requireAdmin('');
  all = ALL;
  const eventOf = (name: string): EngineEvent => ({
    kind: 'service',
    action: 'create',
    actorId: '',
    attributes: { name },
    timeMs: 1,
    timeNano: 1n,
  });
  expect(await connection.visibleEvent(eventOf('vault--db'))).toBeUndefined();
  expect(await connection.visibleEvent(eventOf('a--b'))).toEqual(eventOf('a--b'));
});
