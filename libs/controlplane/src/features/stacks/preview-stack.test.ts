import { PREVIEW_DEFAULTS } from '@skep/model';
import { createProject } from '@skep/orchestrator/admin/projects/projects';
import { expect, test } from 'vitest';

import { egressOf } from '../../cluster/dispatcher/assignments/task-egress.ts';
import { StackCluster } from './testing/stack-cluster.ts';

const ID = 'previews--shop-pr-1';

test('a preview cannot reach the metadata service, and cannot ask for it', async () => {
  const cluster = new StackCluster();
  await cluster.deploy({ services: { web: { image: 'web:1' } } });
  const set = { owner: { kind: 'local', actor: 'root', name: 'root' }, setAtMs: 0 } as const;
  const options = { domain: 'preview.test', pullRequests: true, branches: [], variables: {}, isPublic: true };
  const previews = { ...PREVIEW_DEFAULTS, ...options, ...set };
  const deployed = { commit: { id: 'a', subject: '' }, deployedAtMs: 0, revision: 1 };
  const git = { address: 'https://git.test/shop', paths: ['compose.yaml'], previews, ...deployed, ...set };
  const { id } = cluster.stack();
  cluster.run((tx) => {
    createProject(tx, { name: 'previews' });
    tx.patch('stack', id, { git });
    const head = { branch: 'a', commit: 'a' };
    tx.create('preview', { id: ID, source: 'shop', head, activeAtMs: 0, isAdmitted: true });
  });
  const deploy = (web: object): Promise<unknown> =>
    cluster.request({ source: JSON.stringify({ services: { web: { image: 'web:2', ...web } } }) }, ID);

  const labels = { 'skep.network.allow-metadata': 'true' };
  await expect(deploy({ deploy: { labels } })).rejects.toThrow('previews get no host access');
  await expect(deploy({ network_mode: 'host' })).rejects.toThrow('previews get no host access');
  // A setting can also be a label of the container.
  await deploy({ labels }).catch(() => deploy({}));
  expect(egressOf(cluster.view.byName('service', `${ID}_web`))).toEqual({ allowsMetadata: false });
});
