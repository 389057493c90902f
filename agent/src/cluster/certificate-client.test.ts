import { randomBytes } from 'node:crypto';

import { newJoinToken } from '@skep/wire';
import { afterAll, expect, test } from 'vitest';

import { joinWithToken } from './certificate-client.ts';
import { FakeManagers } from './testing/fake-managers.ts';

const ports = new FakeManagers();
afterAll(() => {
  ports.close();
});

const ISSUED = {
  t: 'certificate',
  nodeId: 'n2',
  role: 'worker',
  clusterId: 'c1',
  certificatePem: '',
  caPem: '',
  managers: [],
  expiresAtMs: 1,
};
const requestFor = (caPem: string): { token: string; csrPem: string } => ({
  token: newJoinToken(caPem, randomBytes),
  csrPem: 'csr',
});

test("sends the join token only to a manager whose CA has the token's digest", async () => {
  let requests = 0;
  const addr = await ports.open('/ca/join', () => {
    requests += 1;
    return ISSUED;
  });
  await expect(joinWithToken([addr], requestFor('another CA'))).rejects.toMatchObject({
    code: 'unauthenticated',
  });
  expect(await joinWithToken([await ports.openBroken(), addr], requestFor(ports.tls.caPem))).toEqual(ISSUED);
  expect(requests).toBe(1);
});

test('names the manager that did not respond', async () => {
  const addr = await ports.openBroken();
  await expect(joinWithToken([addr], requestFor('another CA'))).rejects.toThrow(
    `no response from a manager at ${addr} within 10 s: `,
  );
});
