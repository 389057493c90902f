import { expect, test } from 'vitest';

import type { NetworkRow, ServiceRow, TaskRow } from '../../live/rows.ts';
import { addressesOn, membersOf, publishedPorts } from './network-members.ts';

const network = (name: string, overrides: object = {}) =>
  ({ id: `id-${name}`, spec: { name, ...overrides } }) as NetworkRow;

interface ServiceOptions {
  readonly on?: readonly string[];
  readonly ports?: readonly object[];
  readonly aliases?: readonly string[];
}

function service(name: string, { on = [], ports = [], aliases }: ServiceOptions): ServiceRow {
  return {
    id: name,
    spec: { name, task: { networks: on.map((target) => ({ target: `id-${target}`, aliases })) } },
    endpoint: {
      mode: 'vip',
      ports,
      virtualIps: on.map((target, at) => ({ networkId: `id-${target}`, address: `10.0.${String(at)}.2/24` })),
    },
  } as unknown as ServiceRow;
}

const front = network('front');
const back = network('back');
const mesh = network('ingress', { ingress: true });
const open = { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' };

test('lists each member with its aliases, VIP and peers on other networks', () => {
  const web = service('web', { on: ['front', 'back'], aliases: ['www'], ports: [open] });
  const db = service('db', { on: ['back'] });
  const blog = service('blog', { on: ['front'], ports: [{ ...open, publishedPort: 8081 }] });
  const members = membersOf(front, [web, db, blog], [front, back, mesh]);
  expect(members.map(({ service: { id }, aliases, address }) => [id, aliases, address])).toEqual([
    ['blog', [], '10.0.0.2'],
    ['web', ['www'], '10.0.0.2'],
  ]);
  expect(members[0]?.otherNetworks).toEqual([]);
  expect(members[1]?.otherNetworks).toEqual([{ network: back, services: [db] }]);
  expect(membersOf(mesh, [web, db, blog], [front, back, mesh]).map(({ service: { id } }) => id)).toEqual([
    'blog',
    'web',
  ]);
});

test('omits the addresses of ended tasks', () => {
  const task = (id: string, nodeId: string, state: string) =>
    ({
      id,
      nodeId,
      serviceName: 'web',
      slot: 1,
      status: { state },
      desiredState: 'running',
      networks: [{ networkId: front.id, addresses: ['10.0.0.7/24'] }],
    }) as unknown as TaskRow;
  const found = addressesOn(front, [task('a', 'n1', 'running'), task('b', 'n2', 'failed')]);
  expect(found.map(({ nodeId, tasks }) => [nodeId, tasks.map(({ addresses }) => addresses)])).toEqual([
    ['n1', [['10.0.0.7']]],
  ]);
});

test('reports other services that publish the same port, on any network', () => {
  const web = service('web', { ports: [open] });
  const proxy = service('proxy', { ports: [{ ...open, publishMode: 'host' }] });
  const dns = service('dns', { ports: [{ ...open, protocol: 'udp' }] });
  expect(publishedPorts([web], [web, proxy, dns])).toEqual([
    { port: open, service: web, conflicts: [proxy] },
  ]);
});
