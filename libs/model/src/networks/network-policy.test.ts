import { expect, test } from 'vitest';

import { hostRequirementsOf } from '../access/host-permissions.ts';
import { STACK_LABEL } from '../base/stack-label.ts';
import { isEnforced, valueProblem } from '../settings/labels.ts';
import { networkPolicyOf } from './network-policy.ts';

const policyOf = (setting: string, value: string, more = {}) =>
  networkPolicyOf({ labels: { [`skep.network.${setting}`]: value, ...more } }, 'red');
const tcp = (first: number, last = first) => ({ protocol: 'tcp', first, last });

test('a source is a service of the stack, of the project, or of the named project', () => {
  const stack = { [STACK_LABEL]: 'red--shop' };
  expect(policyOf('allow-from', 'Web:80, blue/mon_*:1-9/udp *', stack).allowFrom).toEqual([
    { project: 'red', service: 'web', ports: tcp(80) },
    { project: 'red', service: 'shop_web', ports: tcp(80) },
    { project: 'blue', service: 'mon_*', ports: { protocol: 'udp', first: 1, last: 9 } },
    { project: 'red', service: '*' },
  ]);
  expect(policyOf('allow-from', 'red--api')).toEqual({ allowFrom: [{ project: 'red', service: 'api' }] });
});

test('a destination is an address or a network of either family', () => {
  expect(policyOf('allow-to', '10.1.2.3/16,10.0.0.1:5432,*:443,[fd00::/8]:80-81,fd00::1').allowTo).toEqual([
    { cidr: '10.1.0.0/16' },
    { cidr: '10.0.0.1/32', ports: tcp(5432) },
    { ports: tcp(443) },
    { cidr: 'fd00::/8', ports: tcp(80, 81) },
    { cidr: 'fd00::1/128' },
  ]);
});

test.each([
  ['allow-from', ''],
  ['allow-from', 'none,web'],
  ['allow-from', 'web:0'],
  ['allow-from', 'web:'],
  ['allow-from', 'web:90-80'],
  ['allow-from', 'web:80/icmp'],
  ['allow-from', '10.0.0.1'],
  ['allow-from', '10.0.0.0/8'],
  ['allow-to', 'example.com:443'],
  ['allow-to', '10.0.0.0/33'],
  ['allow-to', '*:65536'],
])('%s=%s is an error, and allows nothing if it was stored', (setting, value) => {
  expect(valueProblem(`skep.network.${setting}`, value)).toBeDefined();
  expect(Object.values(policyOf(setting, value))).toEqual([[]]);
});

test('a misspelled policy is an error, and node ports need a permission', () => {
  expect(isEnforced('skep.network.alow-from', 'service')).toBe(true);
  const labels = { 'skep.network.node-ports': '9100' };
  const spec = { name: 'a', labels, mode: { type: 'global' }, task: { container: { image: 'a' } } } as const;
  expect(hostRequirementsOf(spec)).toMatchObject([{ right: 'host.network' }]);
});

test.each([
  ['true', ['host.network']],
  ['TRUE', ['host.network']],
  ['false', []],
])('allow-metadata=%s needs the permissions %j', (value, rights) => {
  const labels = { 'skep.network.allow-metadata': value };
  const spec = { name: 'a', labels, mode: { type: 'global' }, task: { container: { image: 'a' } } } as const;
  expect(hostRequirementsOf(spec).map(({ right }) => right)).toEqual(rights);
});
