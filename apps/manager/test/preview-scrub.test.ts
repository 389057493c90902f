import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { Client } from '@skep/contract';
import { PreviewController } from '@skep/controlplane/previews';

import { ProjectFixture } from './project-fixture.ts';

const fixture = new ProjectFixture();
const ID = 'previews--pr1';
const SEED = { phase: 'scrubbing', groupId: 'group' } as const;

let headers: Record<string, string>;
let member: Client;
let serviceId: string;

const setPhase = (phase: 'scrubbing' | 'ready'): void => {
  fixture.cluster.commit((tx) => tx.patch('preview', ID, { seed: { ...SEED, phase } }));
};

beforeAll(async () => {
  // The test sets the phases itself.
  vi.spyOn(PreviewController.prototype, 'reconcile').mockResolvedValue(undefined as never);
  await fixture.start(['previews']);
  serviceId = (await fixture.deploy('previews', 'pr1')).id;
  await fixture.deploy('previews', 'pr12');
  const head = { branch: 'a', commit: 'a' };
  fixture.cluster.commit((tx) => tx.create('preview', { id: ID, source: 'shop', head, activeAtMs: 0 }));
  headers = { ...(await fixture.signIn('bob', 'none')), 'x-skep-project': 'previews' };
  await fixture.bind('previews', 'bob', 'admin');
  member = fixture.follower.client(headers);
});

afterAll(() => fixture.stop());

/** Returns whether a request gets through to the node. */
async function reachesNode(path: string): Promise<boolean> {
  fixture.streams.length = 0;
  await fixture.follower.request('GET', `/api/v1${path}`, { headers });
  return (
    /pr1(?:running|_)/.test(JSON.stringify(fixture.streams)) ||
    JSON.stringify(fixture.streams).includes(serviceId)
  );
}

test.each([
  '/logs?service=pr1_web',
  '/logs?task=pr1running',
  '/tasks/pr1running/archive?path=/data',
  '/volumes/pr1_data/archive?node=one',
  `/volumes/${ID}_data/files?node=one`,
])('a member of the project cannot read %s during a scrub', async (path) => {
  setPhase('ready');
  expect(await reachesNode(path)).toBe(true);
  setPhase('scrubbing');
  expect(await reachesNode(path)).toBe(false);
});

test('only administrators see the tasks of a scrub', async () => {
  setPhase('scrubbing');
  const tasksOf = async (client: Client): Promise<string[]> =>
    (await client.call('listTasks')).items.map(({ id }) => id).filter((id) => id.endsWith('running'));
  expect(await tasksOf(member)).toEqual(['pr12running']);
  expect(await tasksOf(fixture.root('previews'))).toHaveLength(2);
});

test.each([
  ['pr1', 'services: {web: {image: spy}}'],
  ['a', 'services: {spy: {image: spy, volumes: ["v:/v"]}}\nvolumes: {v: {external: true, name: pr1_data}}'],
  ['b', 'services: {spy: {image: spy, networks: [n]}}\nnetworks: {n: {external: true, name: pr1_default}}'],
])('a member cannot reach a scrub by deploying stack %s', async (stack, source) => {
  const deploy = (): Promise<unknown> => member.call('deployStack', { params: { stack }, body: { source } });
  setPhase('scrubbing');
  await expect(deploy()).rejects.toThrow(/not found|scrub/);
  setPhase('ready');
  await deploy();
});
