import { expect, test } from 'vitest';

import { IPV6_BRIDGE, ipv6SampleContainer } from '../testing/ipv6-sample.ts';
import { SAMPLE_BRIDGE, sampleAttachment } from '../testing/sample-cluster.ts';
import { joinableNetworks } from './container-plan.ts';
import {
  adoptedAttachments,
  defaultRouteLines,
  gatewaysOf,
  isSelfContained,
  publicationTarget,
  retargetPublications,
  takenAddresses,
} from './container-state.ts';

const FOUR = { ...SAMPLE_BRIDGE, id: '4'.repeat(64), name: 'four', isDefault: false };
const networks = joinableNetworks([IPV6_BRIDGE, FOUR], []);
const [six] = ipv6SampleContainer.attachments;
const four = sampleAttachment('c6', FOUR.id, '172.17.0.9', 'eth1');
if (six === undefined) {
  throw new Error('there is no attachment');
}
const request = { attachments: [{ network: 'four', gatewayPriority: 5 }, { network: 'six' }] };
const gateways = gatewaysOf([six, four], networks, request);

test('each family has its own default route', () => {
  expect(gateways).toEqual({ ipv4: FOUR.id, ipv6: IPV6_BRIDGE.id });
  expect(gatewaysOf([four], networks, request)).toEqual({ ipv4: FOUR.id, ipv6: undefined });
});

test('publications target the container address of the same family', () => {
  expect(publicationTarget([six, four], gateways, '0.0.0.0')).toBe('172.17.0.9');
  expect(publicationTarget([six, four], gateways, '::1')).toBe('fd00:6::2');
  expect(publicationTarget([four], { ipv4: FOUR.id, ipv6: undefined }, '::')).toBe('172.17.0.9');
});

test('publications fall back to the IPv4 address when the IPv6 address is removed', () => {
  const left = retargetPublications(
    { ...ipv6SampleContainer, attachments: [four] },
    { ipv4: FOUR.id, ipv6: undefined },
  );
  expect(left.publications).toEqual(
    ipv6SampleContainer.publications.map((port) => ({ ...port, address: '172.17.0.9' })),
  );
});

test('disconnecting a network moves its default routes', () => {
  const left = { attachments: [four], networks, gateways: gatewaysOf([four], networks, request) };
  expect(defaultRouteLines({ ...left, before: { ipv4: IPV6_BRIDGE.id, ipv6: IPV6_BRIDGE.id } })).toEqual([
    [4, ['route replace default via 172.17.0.1 dev eth1']],
  ]);
  const other = { attachments: [six], networks, gateways: gatewaysOf([six], networks, request) };
  expect(defaultRouteLines({ ...other, before: { ipv4: FOUR.id, ipv6: FOUR.id } })).toEqual([
    [4, ['route replace default via 10.6.0.1 dev eth0']],
    [6, ['route replace default via fd00:6::1 dev eth0']],
  ]);
  expect(defaultRouteLines({ ...other, before: other.gateways })).toEqual([]);
});

test('a container is self-contained only without published ports and overlay networks', () => {
  const bridges = new Map([[FOUR.id, FOUR]]);
  expect(isSelfContained({ attachments: [four], publications: [] }, bridges)).toBe(true);
  expect(isSelfContained({ attachments: [], publications: [] }, bridges)).toBe(true);
  expect(isSelfContained({ attachments: [four, six], publications: [] }, bridges)).toBe(false);
  const { publications } = ipv6SampleContainer;
  expect(isSelfContained({ attachments: [four], publications }, bridges)).toBe(false);
});

test('counts addresses as taken per network, including pending attachments', () => {
  const others = [sampleAttachment('c7', FOUR.id, '172.17.0.8', 'eth0')];
  expect(takenAddresses(FOUR.id, [{ attachments: [six, four] }], [others])).toEqual(
    new Set(['172.17.0.9', '172.17.0.8']),
  );
  expect(takenAddresses(IPV6_BRIDGE.id, [{ attachments: [six, four] }], [others])).toEqual(
    new Set(['10.6.0.2', 'fd00:6::2']),
  );
});

test('adopts an existing container with both address families', () => {
  const entry = {
    networkId: IPV6_BRIDGE.id,
    networkName: 'six',
    endpointId: six.endpointId,
    interfaceName: 'eth0',
    macAddress: six.macAddress,
    ipv4Address: '10.6.0.2/24',
    ipv6Address: 'fd00:6::2/64',
    aliases: [],
    dnsNames: [],
  };
  const { ipv6Address: _, ...plain } = entry;
  const adopted = (interfaces: readonly (typeof plain)[]): unknown =>
    adoptedAttachments(
      { containerId: 'c6', attachments: [] },
      { netnsPath: '', hostsEntries: [], resolvConf: '', interfaces, ports: [] },
    );
  expect(adopted([entry])).toEqual([six]);
  const { ipv6: _six, ...without } = six;
  expect(adopted([plain])).toEqual([without]);
});
