import { expect, test } from 'vitest';

import { parseStack, type StackSpecs } from '../parse-stack.ts';
import { exportStack } from './export-stack.ts';

function read(text: string): StackSpecs {
  const result = parseStack({ name: 'shop', text });
  if (!result.ok) {
    throw new Error(result.diagnostics.map(({ message }) => message).join('\n'));
  }
  return result.stack;
}

const FILE = `
services:
  db:
    image: postgres
    ports: ["127.0.0.1:5432:5432", "127.0.0.1::5433/udp", {target: 80, published: 80, host_ip: 10.0.0.5}]
    networks: {back: {ipv4_address: 10.20.0.5}, front: {gw_priority: 1}}
networks:
  back: {ipam: {config: [{subnet: 10.20.0.0/24, ip_range: 10.20.0.128/25, aux_addresses: {printer: 10.20.0.9}}]}}
  front: {}
`;

test('host IPs, static addresses and IPAM settings survive an export', () => {
  const { name, services, networks } = read(FILE);
  const text = exportStack({
    name,
    services,
    secrets: [],
    configs: [],
    networks: networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec),
  });
  const again = read(text);
  expect(again.services, text).toEqual(services);
  expect(again.networks, text).toEqual(networks);
});

test('control characters are exported as escapes, and read back unchanged', () => {
  const { name, services } = read(
    String.raw`services: {web: {image: a, network_mode: host, labels: {"k\u202e": "a\u009b\e\nb"}}}`,
  );
  const text = exportStack({ name, services, secrets: [], configs: [], networks: [] });
  expect(text).toMatch(/^[ -~\n]*$/);
  expect(read(text).services).toEqual(services);
});
