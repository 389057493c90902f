import type { Node } from '@skep/model';
import { expect, test } from 'vitest';

import { checkNodeCertificates } from './clocks.ts';
import { checkHostNetwork } from './network.ts';

test('names the nodes whose certificate is not yet valid', () => {
  const nodes = [1_800_000, 7_200_000].map(
    (issuedAtMs, index) =>
      ({ spec: {}, description: { hostname: `h${String(index)}` }, certificate: { issuedAtMs } }) as Node,
  );
  expect(checkNodeCertificates(nodes, 0)[0]?.text).toContain('the certificate of h1 is not yet valid');
  expect(checkNodeCertificates(nodes, 7_200_000)).toEqual([]);
});

test('does not blame the network for an invalid certificate', () => {
  const info = { state: 'active', isConnected: false, certificateProblem: 'it expired' };
  expect(checkHostNetwork(info)).toEqual([
    { isOk: false, text: 'this host: not connected to the leader; it expired' },
  ]);
});
