import { expect, test } from 'vitest';

import { constraintsOf, matchesConstraint, parseConstraint } from './constraint.ts';

const NODE = {
  id: 'n1',
  hostname: 'h1',
  role: 'worker',
  ip: '10.0.0.7',
  os: 'linux',
  architecture: 'x86_64',
  labels: { disk: 'ssd' },
  engineLabels: { zone: 'East' },
};

function matches(text: string, ip = NODE.ip): boolean {
  return constraintsOf({ constraints: [text] }).every((each) => matchesConstraint(each, { ...NODE, ip }));
}

test.each([
  ['node.labels.disk==SSD', true],
  ['node.labels.disk!=SSD', false],
  ['node.labels.DISK==ssd', false],
  ['engine.labels.zone==east', true],
  ['node.labels.constructor!=x', true],
  ['node.ip==10.0.0.7', true],
  ['node.ip==10.0.0.0/24', true],
  ['node.ip==10.0.0.200/24', true],
  ['NODE.IP!=10.0.0.0/24', false],
  ['node.ip!=10.0.1.0/24', true],
  ['node.ip==::/0', false],
])('%s is %s', (text, expected) => {
  expect(matches(text)).toBe(expected);
});

test('an IPv6 address matches in any notation', () => {
  expect(matches('node.ip==2001:DB8:0::1', '2001:db8::1')).toBe(true);
  expect(matches('node.ip==2001:db8::/32', '2001:db8::1')).toBe(true);
});

test.each(['10.0.0.0/33', '10.0.0', '10.0.0.*', 'h1'])(
  'node.ip!=%s is rejected, but still matches when it is already stored',
  (value) => {
    const parsed = parseConstraint(`node.ip!=${value}`);
    expect(!parsed.ok && parsed.error.message).toContain('an IP address or a CIDR range');
    expect(matches(`node.ip!=${value}`)).toBe(true);
  },
);
