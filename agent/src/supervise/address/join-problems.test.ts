import { expect, test } from 'vitest';

import { encryptionProblem, reachabilityProblem, type Reachability } from './join-problems.ts';

const [PRIVATE, PUBLIC] = ['10.0.1.5', '203.0.113.5'];
const facts: Reachability = {
  role: 'worker',
  advertiseAddr: PRIVATE,
  observedAddr: PRIVATE,
  localAddresses: [PRIVATE],
  port: 7946,
  reachable: [],
};

test.each<[string, Partial<Reachability>, RegExp]>([
  ['reachable', { reachable: [PRIVATE] }, /^none/],
  ['1:1 NAT', { observedAddr: PUBLIC, reachable: [PUBLIC] }, /^error .*use --advertise-addr 203.0.113.5$/],
  ['outbound-only NAT', { observedAddr: PUBLIC }, /^error .*behind NAT.*--advertise-addr/],
  ['a mistyped address', { advertiseAddr: '10.0.1.50' }, /^error .*no interface of this host/],
  ['a closed manager port', { role: 'manager', port: 2377 }, /^error .*2377\/tcp, which a manager needs/],
  ['a closed image port', {}, /^warning .*images and volumes/],
])('%s', (_, changes, expected) => {
  const problem = reachabilityProblem({ ...facts, ...changes });
  expect(problem ? `${problem.isWarning === true ? 'warning' : 'error'} ${problem.message}` : 'none').toMatch(
    expected,
  );
});

test.each([
  [
    { isEncrypted: true },
    PRIVATE,
    'no wg',
    /^the cluster encrypts its networks, and this host cannot: no wg$/,
  ],
  [{ isEncrypted: true }, PUBLIC, undefined, /^none/],
  [{ isEncrypted: false }, PRIVATE, 'no wg', /^none/],
  [{ isEncrypted: false }, PUBLIC, undefined, /^none/],
  [{ isEncrypted: false, encryptionProblems: 'h1 (no wg)' }, PRIVATE, undefined, /^none/],
  [{ isEncrypted: false }, PUBLIC, 'no wg', /^binding .*this host cannot encrypt: no wg/],
  [
    { isEncrypted: false, encryptionProblems: 'h1 (no wg)' },
    PUBLIC,
    undefined,
    /^binding .*cannot encrypt: h1/,
  ],
  [{ isEncrypted: false, hasEncryptedLinks: true }, PRIVATE, 'no wg', /^binding .*public nodes.*no wg/],
])('a join of the cluster %j at %s with the obstacle %s', (cluster, address, obstacle, expected) => {
  const problem = encryptionProblem(cluster, address, obstacle);
  expect(`${problem?.isBinding === true ? 'binding ' : ''}${problem?.message ?? 'none'}`).toMatch(expected);
});
