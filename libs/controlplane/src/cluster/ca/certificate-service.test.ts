import { expect, test } from 'vitest';

import { SESSION_LEVEL_MIN } from '@skep/model';

import { newNodeKey } from '../../testing/test-cluster.ts';
import type { Channel } from '../../transport/channel.ts';
import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { createRootCa } from './authority.ts';
import { CertificateService, type CertificatePorts } from './certificate-service.ts';

test('a ready node repeats the renewal of an expired certificate, but only with the newest key', async () => {
  let nowMs = Date.UTC(2030, 0, 1);
  const cluster = new MiniCluster();
  cluster.addNode('a');
  const root = await createRootCa(nowMs);
  cluster.run((tx) => tx.patch('cluster', tx.cluster()?.id ?? '', { ca: { ...root, fingerprint: '' } }));
  const service = new CertificateService({
    ...cluster.ports,
    clock: { nowMs: () => nowMs },
    managers: () => [],
    clientCertificate: () => undefined,
  } as unknown as CertificatePorts);
  const renew = ({ csrPem }: { csrPem: string }, expiredPem?: string) =>
    service.renew({ csrPem }, {
      peer: { nodeId: 'a', isExpired: expiredPem !== undefined, certificatePem: expiredPem },
      remoteAddress: '192.0.2.1',
    } as Channel);

  const [oldKey, newKey] = [await newNodeKey(), await newNodeKey()];
  const { certificatePem: expired } = await renew(oldKey);
  nowMs += 100 * 86_400_000;
  await renew(newKey, expired);

  await expect(renew(oldKey, expired)).rejects.toThrow('a newer one has been issued');
  await expect(renew(await newNodeKey(), expired)).rejects.toThrow('a newer one has been issued');
  expect((await renew(newKey, expired)).expiresAtMs).toBeGreaterThan(nowMs);
});

test.each([{}, { level: String(SESSION_LEVEL_MIN - 1) }])(
  'a join with the query %j names the upgrade step',
  async (query) => {
    const cluster = new MiniCluster();
    const token = `SWMTKN-1-${'a'.repeat(50)}-${'b'.repeat(25)}`;
    cluster.run((tx) => tx.patch('cluster', 'cluster', { joinTokens: { worker: token, manager: '' } }));
    const service = new CertificateService(cluster.ports as unknown as CertificatePorts);
    await expect(service.join({ token, csrPem: '' }, { query, remoteAddress: '192.0.2.1' })).rejects.toThrow(
      'stop Skep on this node, install the new version and start it',
    );
    expect(cluster.view.count('node')).toBe(0);
  },
);
