import fc from 'fast-check';

import type { WireEndpoint, WireNetwork, WirePolicy, WireService } from '@skep/wire';

import type { LocalContainer } from '../state/state.ts';
import type { CompleteInput } from './plan-networks.ts';
import {
  SAMPLE_BRIDGE,
  SAMPLE_CLUSTER,
  SAMPLE_INPUT,
  sampleAttachment,
  sampleContainer,
  sampleNetwork,
} from './sample-cluster.ts';

/** Small clusters in which few names and addresses are shared by many objects, so that they often collide. */
const NETWORK_IDS = ['ingress', 'front', 'back'];
const addressOn = (networkId: string, host: number): string =>
  `10.0.${NETWORK_IDS.indexOf(networkId)}.${host}`;
const rarely = fc.constantFrom(false, false, false, true);
const mostly = rarely.map((is) => !is);
const host = fc.integer({ min: 11, max: 15 });
const networkId = fc.constantFrom(...NETWORK_IDS);

const network = (id: string, index: number): fc.Arbitrary<WireNetwork> =>
  fc.tuple(rarely, rarely).map(([isEncrypted, isDualStack]) =>
    sampleNetwork(id, 4096 + index, `${addressOn(id, 0)}/24`, {
      isIngress: index === 0,
      ...(isEncrypted && { driverOpts: { encrypted: '' } }),
      ...(isDualStack &&
        index > 0 && { ipv6: { subnet: `fd00:${index}::/64`, gateway: `fd00:${index}::1` } }),
    }),
  );

const service = (id: string, index: number): fc.Arbitrary<WireService> =>
  fc
    .tuple(fc.subarray(NETWORK_IDS), fc.subarray(['tcp', 'udp'] as const), rarely, rarely, rarely)
    .map(([networks, protocols, isEven, isDnsrr, hasPeerDiscovery]) => ({
      id,
      name: id,
      mode: isDnsrr ? 'dnsrr' : 'vip',
      virtualIps: networks.map((each) => ({ networkId: each, address: addressOn(each, 2 + index) })),
      ingressPorts: protocols.map((protocol) => ({
        protocol,
        targetPort: 80,
        publishedPort: 8080 + index,
        publishMode: 'ingress',
      })),
      aliases: [{ networkId: 'front', names: ['www', `${id}-alias`] }],
      evenPorts: isEven ? [8080 + index] : [],
      hasPeerDiscovery,
    }));

const endpoint = (id: string, index: number): fc.Arbitrary<WireEndpoint> =>
  fc
    .record({
      networkId,
      host,
      nodeId: fc.constantFrom('n1', 'n2', 'n3'),
      serviceId: fc.constantFrom('web', 'web', 'db', ''),
      isServing: mostly,
      isFallback: rarely,
      aliases: fc.subarray(['primary']),
    })
    .map(({ host: number, isFallback, ...fields }) => ({
      ...fields,
      id,
      taskId: `t${index % 3}`,
      taskName: `${fields.serviceId || 'box'}.${1 + (index % 2)}.${id}`,
      address: addressOn(fields.networkId, number),
      ...(isFallback && { targets: { 'tcp/8080': { port: 81, isFallback } } }),
    }));

const container = (id: string, index: number): fc.Arbitrary<LocalContainer> =>
  fc
    .tuple(fc.subarray([...NETWORK_IDS, SAMPLE_BRIDGE.id]), mostly, rarely, rarely)
    .map(([ids, isRunning, isStarting, hasPort]) => {
      const addressOf = (each: string): string =>
        each.length > 10 ? `172.17.0.${2 + index}` : addressOn(each, 11 + index);
      const attachments = ids.map((each) => sampleAttachment(id, each, addressOf(each)));
      const port = {
        containerId: id,
        protocol: 'tcp',
        hostAddress: '0.0.0.0',
        hostPort: 8080 + index,
        containerPort: 80,
      } as const;
      return sampleContainer(id, attachments, {
        name: `web.${index}.t${index}`,
        taskId: `t${index}`,
        serviceId: 'web',
        isRunning,
        isStarting,
        publications: hasPort
          ? attachments.slice(0, 1).map(({ address = '' }) => ({ ...port, address }))
          : [],
      });
    });

const optional = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T[]> =>
  fc.tuple(mostly, value).map(([isPresent, each]) => (isPresent ? [each] : []));
const each = <T>(ids: string[], of: (id: string, index: number) => fc.Arbitrary<T>): fc.Arbitrary<T[][]> =>
  fc.tuple(...ids.map((id, index) => optional(of(id, index))));

/** Each list has one entry per ID, which is empty if the object does not exist. */
const choices = fc.record({
  networks: each(NETWORK_IDS, network),
  services: each(['web', 'db'], service),
  endpoints: each(['e0', 'e1', 'e2', 'e3', 'e4', 'e5', 'e6', 'e7'], endpoint),
  containers: each(['c0', 'c1', 'c2'], container),
  peers: each(['n2', 'n3'], (nodeId, index) =>
    fc.tuple(mostly, rarely).map(([isReady, hasMoved]) => ({
      ...(hasMoved && ({ hasEncryptedLinks: true } as const)),
      nodeId,
      hostname: nodeId,
      addr: `10.88.${Number(hasMoved)}.${2 + index}`,
      isReady,
    })),
  ),
  heldPorts: each(['tcp/8080'], (key) => fc.constantFrom(key, 'tcp/1')),
  bridges: each(['bridge'], () => rarely.map((isIsolated) => ({ ...SAMPLE_BRIDGE, isIsolated }))),
  policies: each(['web'], (serviceId) =>
    fc.constant<WirePolicy>({ serviceId, allowFrom: [{ project: 'default', service: 'db' }] }),
  ),
  mtu: each(['mtu'], () => fc.constant(1500)),
});
type Choices = typeof choices extends fc.Arbitrary<infer T> ? T : never;

function inputOf(chosen: Choices, hasNumberedMaps: boolean): CompleteInput {
  const policies = chosen.policies.flat();
  const isolation = {
    projects: [],
    nodeAddresses: {},
    olderNodes: [],
    proxyPorts: [],
    hostPorts: [],
    policies,
  };
  return {
    ...SAMPLE_INPUT,
    host: {
      ...SAMPLE_INPUT.host,
      hasNumberedMaps,
      underlayMtu: chosen.mtu.flat()[0] ?? 1450,
      ipv6: { advertisedDevices: [] },
      heldPorts: new Set(chosen.heldPorts.flat()),
    },
    localNetworks: chosen.bridges.flat(),
    containers: chosen.containers.flat(),
    cluster: {
      self: SAMPLE_CLUSTER.self,
      networks: chosen.networks.flat(),
      peers: chosen.peers.flat(),
      wireguardPeers: ['n2', 'n3'].map((nodeId) => ({ nodeId, publicKey: nodeId, port: 51_820 })),
      services: chosen.services.flat(),
      endpoints: chosen.endpoints.flat(),
      isolation: policies.length === 0 ? undefined : isolation,
    },
  };
}

export const randomInput: fc.Arbitrary<CompleteInput> = choices.map((chosen) => inputOf(chosen, true));

/** Inputs that each differ from the previous one in a few objects, most of which are endpoints. */
export const randomHistory: fc.Arbitrary<CompleteInput[]> = fc
  .tuple(
    choices,
    fc.array(choices, { minLength: 2, maxLength: 2 }),
    mostly,
    fc.array(fc.array(fc.nat(), { minLength: 1, maxLength: 3 }), { minLength: 12, maxLength: 12 }),
  )
  .map(([first, others, hasNumberedMaps, steps]) => {
    const slots = Object.entries(first).flatMap(([kind, list]) =>
      list.map((_, index) => [kind as keyof Choices, index] as const),
    );
    let current = first;
    const next = (pick: number, step: number): Choices => {
      const [kind, index] = slots[pick % slots.length] ?? ['mtu', 0];
      const source = [...others, first][step % 3] ?? first;
      return { ...current, [kind]: (current[kind] as unknown[]).with(index, source[kind][index]) };
    };
    return steps.map((picks, step) => {
      picks.forEach((pick) => (current = next(pick, step)));
      return inputOf(current, hasNumberedMaps);
    });
  });
