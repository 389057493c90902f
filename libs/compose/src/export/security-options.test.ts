import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';
import { exportStack } from './export-stack.ts';

const fileWith = (options: string): string =>
  `services:\n  web:\n    image: a\n    security_opt: [${options}]`;

function servicesOf(text: string) {
  const result = parseStack({ name: 'shop', text });
  expect(result.diagnostics).toEqual([]);
  return result.ok ? result.stack.services : [];
}

test.each([
  [
    'apparmor=web, systempaths=unconfined',
    { hostAccess: { appArmorProfile: 'web', systemPaths: 'unconfined' } },
  ],
  ['apparmor=unconfined, apparmor:web', { hostAccess: { appArmorProfile: 'web' } }],
  ['apparmor=web, apparmor=unconfined', { privileges: { appArmor: { mode: 'disabled' } } }],
  ['apparmor=unconfined, apparmor=docker-default', {}],
  [`'seccomp={"a": 1}'`, { privileges: { seccomp: { mode: 'custom', profile: '{"a": 1}' } } }],
])('security_opt [%s] reaches the spec and survives an export', (options, expected) => {
  const services = servicesOf(fileWith(options));
  const { hostAccess, privileges } = services[0]?.task.container ?? {};
  expect({ hostAccess, privileges }).toEqual(expected);
  expect(servicesOf(exportStack({ name: 'shop', services, networks: [], secrets: [], configs: [] }))).toEqual(
    services,
  );
});

test.each(['apparmor', '"apparmor=a\\nb"', 'systempaths=open'])('%s is rejected at its line', (option) => {
  expect(parseStack({ name: 'shop', text: fileWith(option) }).diagnostics).toMatchObject([
    { severity: 'error', line: 4 },
  ]);
});
