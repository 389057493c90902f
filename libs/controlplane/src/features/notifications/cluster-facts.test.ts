import { expect, test } from 'vitest';

import { removeApiToken } from '@skep/orchestrator/control/access';
import {
  addClientCertificate,
  requireDockerListener,
  updateDockerListener,
} from '@skep/orchestrator/control/docker-listener';

import { setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { clusterFacts } from './cluster-facts.ts';

const NO_USAGE = {
  node: () => undefined,
  task: () => undefined,
  route: () => undefined,
  requests: () => undefined,
};
const CA = { certificatePem: 'first', keyPem: '' };

test('only the client certificates that could connect are monitored', () => {
  const cluster = setUp();
  const monitored = () =>
    clusterFacts(cluster.store.view(), NO_USAGE, [], 0)
      .dockerListener?.clients.map(({ name, ownerName }) => `${ownerName}/${name}`)
      .sort();
  cluster.run((tx) => {
    updateDockerListener(tx, { isEnabled: true }, CA);
    tx.create('user', { id: 'ada', name: 'ada', role: 'viewer', passwordHash: '' });
    const common = {
      role: 'viewer',
      expiresAtMs: tx.nowMs + 1000,
      certificate: { caSha256: requireDockerListener(tx).caSha256 },
    } as const;
    for (const fields of [{ name: 'laptop', ownerId: 'ada' }, { name: 'old' }, { name: 'traefik' }]) {
      addClientCertificate(
        tx,
        { ...common, ...fields, tokenSha256: fields.name },
        { newId: () => fields.name },
      );
    }
  });
  expect(monitored()).toEqual(['ada/laptop', 'local/old', 'local/traefik']);
  cluster.run((tx) => {
    removeApiToken(tx, 'old');
    tx.patch('user', 'ada', { disabled: true });
  });
  expect(monitored()).toEqual(['local/traefik']);
  cluster.run((tx) => updateDockerListener(tx, { isEnabled: false }, CA));
  expect(monitored()).toBeUndefined();
});
