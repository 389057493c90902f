import { expect, test } from 'vitest';

import type { PortConfig, ServiceSpec } from '@skep/model';

import { carryOverAddresses } from './carry-over-addresses.ts';
import { serviceSpecFromDocker, serviceSpecToDocker } from './service.ts';

const port = (publishedPort: number, hostIp?: string): PortConfig => ({
  protocol: 'tcp',
  targetPort: 80,
  publishedPort,
  publishMode: 'host',
  ...(hostIp === undefined ? {} : { hostIp }),
});

const spec = (...ports: PortConfig[]): ServiceSpec => ({
  name: 'db',
  task: { container: { image: 'postgres' } },
  mode: { type: 'replicated', replicas: 1 },
  endpoint: { mode: 'vip', ports },
});

/** Returns the ports after a Docker client has read, modified and updated the service. */
function portsAfterUpdate(stored: ServiceSpec, change: (ports: readonly PortConfig[]) => PortConfig[]) {
  const sent = serviceSpecFromDocker(serviceSpecToDocker(stored));
  const ports = change(sent.endpoint?.ports ?? []);
  return carryOverAddresses({ ...sent, endpoint: { ...sent.endpoint, ports } }, stored).endpoint?.ports;
}

const stored = spec(port(80, '127.0.0.1'), port(80, '10.0.0.5'), port(81));

test('existing ports keep their host IPs, and new ports get none', () => {
  expect(portsAfterUpdate(stored, (ports) => [...ports])).toEqual(stored.endpoint?.ports);
  expect(portsAfterUpdate(stored, (ports) => [...ports, port(82)])).toEqual([
    ...(stored.endpoint?.ports ?? []),
    port(82),
  ]);
});

test('keeps both ports if a client drops one as a duplicate', () => {
  expect(portsAfterUpdate(stored, (ports) => ports.slice(1))).toEqual(stored.endpoint?.ports);
});

test('keeps the static VIP of a network', () => {
  const attachedTo = (...networks: NonNullable<ServiceSpec['task']['networks']>): ServiceSpec => ({
    ...stored,
    task: { container: { image: 'postgres' }, networks },
  });
  const before = attachedTo({ target: 'n1', ipv4Address: '10.20.0.5' }, { target: 'n2' });
  const sent = attachedTo({ target: 'n3' }, { target: 'n1', aliases: ['db'] });
  expect(carryOverAddresses(sent, before).task.networks).toEqual([
    { target: 'n3' },
    { target: 'n1', aliases: ['db'], ipv4Address: '10.20.0.5' },
  ]);
});

test('a removed port, or one with another publish mode, loses its host IP', () => {
  expect(portsAfterUpdate(stored, (ports) => ports.slice(2))).toEqual([port(81)]);
  const ingress: PortConfig = { ...port(80), publishMode: 'ingress' };
  expect(portsAfterUpdate(stored, () => [ingress])).toEqual([ingress]);
});
