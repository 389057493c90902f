import { expect, test } from 'vitest';

import { explainReason } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';

import { checkHost, type HostState } from './host.ts';

test.each<[HostState, RegExp]>([
  [{ isConnected: true }, /^$/],
  [{ state: 'inactive' }, /not part of a cluster/],
  [{ state: 'locked', isConnected: false }, /^This manager is locked. Enter the unlock key.$/],
  [{ state: 'error', error: 'no space' }, /error \(no space\)/],
  [{ isConnected: false, managers: [{ nodeId: 'm', addr: '10.0.0.1:2377' }] }, /10.0.0.1:2377.*can reach/],
  [{ isConnected: false, certificateProblem: 'it expired' }, /^Not connected.*it expired Check the clocks/],
  [{ networkProblems: ['port 80', 'port 81'] }, /port 80.*\n.*port 81/],
])('a host with %j', (host, expected) => {
  const lines = checkHost({ state: 'active', ...host })
    .map(({ reason }) => explainReason(reason, { texts: LANGUAGES.en, time: String }))
    .map(({ headline, next }) => `${headline} ${next}`);
  expect(lines.join('\n')).toMatch(expected);
});
