import { expect, test } from 'vitest';

import { exportStack } from '../export/export-stack.ts';
import { parseStack } from '../parse-stack.ts';

const file = (app: string, vpn = ''): string =>
  `services: {app: {image: a, network_mode: "service:vpn", ${app}}, vpn: {image: b, ${vpn}}}`;

function read(text: string) {
  const result = parseStack({ name: 'shop', text });
  if (!result.ok) {
    throw new Error(result.diagnostics.map(({ path, message }) => `${path}: ${message}`).join('\n'));
  }
  return result.stack;
}

test.each(['deploy: {replicas: 3}', 'deploy: {mode: global}'])(
  'a sidecar inherits %s and survives an export',
  (deploy) => {
    const { name, services, networks } = read(file('', deploy));
    expect(services[0]).toMatchObject({
      mode: services[1]?.mode,
      task: { networks: [{ target: 'service:shop_vpn' }] },
    });
    const text = exportStack({
      name,
      services,
      secrets: [],
      configs: [],
      networks: networks.map(({ spec }) => spec),
    });
    expect(read(text).services).toEqual(services);
  },
);

test.each([
  ['ports: ["80:80"]', '', /app\.ports: .*published ports; move them to vpn/],
  ['networks: [default]', '', /app\.networks: .*move them to vpn/],
  ['dns: [10.0.0.1]', '', /app\.dns: .*DNS settings/],
  ['extra_hosts: ["a:10.0.0.1"]', '', /app\.extra_hosts: /],
  ['pre_start: [{command: a}]', '', /app\.pre_start: .*per_replica/],
  ['deploy: {replicas: 2}', '', /app\.deploy\.replicas: .*one task for each task of vpn/],
  ['deploy: {mode: global}', '', /the same mode/],
  ['', 'deploy: {mode: replicated-job}', /a job cannot/],
  ['', 'network_mode: host', /host network/],
  ['', 'network_mode: "service:app"', /a sidecar too/],
  ['', 'network_mode: "service:other"', /"other" is not defined/],
  ['', 'depends_on: [app]', /dependency cycle/],
])('rejects a sidecar with {%s} and a target with {%s}', (app, vpn, message) => {
  expect(() => read(file(app, vpn))).toThrow(message);
});
