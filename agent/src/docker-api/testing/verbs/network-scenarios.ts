import type { Scenario } from './scenario.ts';
import { filterQuery, valueAt, type VerbResponse, type VerbSession } from './session.ts';

const CREATE = 'POST /networks/create';
const POOL = { Subnet: '10.81.0.0/24', Gateway: '10.81.0.1' };
const IPAM = { Config: [POOL] };
const FIELDS =
  'Name Scope Driver EnableIPv6 IPAM Internal Attachable Ingress ConfigFrom ConfigOnly Containers Options Labels'.split(
    ' ',
  );
const CONTAINER = { Image: 'busybox', Cmd: ['sleep', '1000'] };
const CLIENT_ERROR = 'Invalid input is a client error; Docker returns 500.';
const DANGLING = 'Docker 26.1 lists a network with a running container as dangling.';

const sortedAt =
  (path: string) =>
  ({ json }: VerbResponse): unknown =>
    (valueAt(json, path) as string[] | null)?.toSorted() ?? null;

async function start(session: VerbSession, name: string, network: string): Promise<void> {
  await session.must(`POST /containers/create?name=${name}`, {
    ...CONTAINER,
    HostConfig: { NetworkMode: network },
  });
  await session.must(`POST /containers/${name}/start`);
}

/** Records the response to each create request and, after a success, the network. */
async function createEach(
  session: VerbSession,
  bodies: Readonly<Record<string, object>>,
  ignoreMessage = false,
): Promise<void> {
  for (const [label, body] of Object.entries(bodies)) {
    const { status } = await session.observe(label, CREATE, {
      body: { Name: 'new', ...body },
      ignoreMessage,
    });
    if (status === 201) {
      await session.observe(`${label}: inspect`, 'GET /networks/new', { select: FIELDS });
      await session.must('DELETE /networks/new');
    }
  }
}

export const NETWORK_SCENARIOS: readonly Scenario[] = [
  {
    name: 'create',
    run: async (session) => {
      const ipv6 = { Subnet: 'fd81:0557::/64', Gateway: 'fd81:0557::1' };
      await createEach(session, {
        flags: { IPAM, Internal: true, Attachable: true, Scope: 'local', Labels: { a: 'b' } },
        options: { IPAM, Options: { 'com.docker.network.bridge.enable_icc': 'false', other: 'x' } },
        ipam: {
          IPAM: {
            Options: { a: 'b' },
            Config: [{ ...POOL, IPRange: '10.81.0.128/25', AuxiliaryAddresses: { nas: '10.81.0.9' } }],
          },
        },
        ipv6: { EnableIPv6: true, IPAM: { Config: [ipv6, POOL] } },
        'unused ipv6': { IPAM: { Config: [POOL, ipv6] } },
      });
    },
  },
  {
    name: 'create errors',
    run: async (session) => {
      await session.must(CREATE, { Name: 'taken', IPAM });
      await createEach(session, {
        duplicate: { Name: 'taken', CheckDuplicate: false },
        'second host': { Driver: 'host' },
        ingress: { Ingress: true },
        subnet: { IPAM: { Config: [{ Subnet: 'x' }] } },
        'host bits': { IPAM: { Config: [{ Subnet: '10.82.0.1/24' }] } },
        outside: { IPAM: { Config: [{ ...POOL, Subnet: '10.82.0.0/24', IPRange: '10.83.0.0/25' }] } },
      });
      await createEach(
        session,
        {
          predefined: { Name: 'bridge' },
          'no name': { Name: '' },
          driver: { Driver: 'missing' },
          'ipam driver': { IPAM: { Driver: 'missing' } },
          overlap: { IPAM },
          'no subnet': { IPAM: { Config: [{ Gateway: '10.82.0.1' }] } },
          'range without subnet': { IPAM: { Config: [{ IPRange: '10.82.0.0/25' }] } },
          'no swarm': { Driver: 'overlay' },
          icc: { Options: { 'com.docker.network.bridge.enable_icc': 'x' } },
          mode: { Driver: 'macvlan', Options: { macvlan_mode: 'x' } },
          parent: { Driver: 'macvlan', Options: { parent: 'missing' } },
          loopback: { Driver: 'macvlan', Options: { parent: 'lo' } },
          'vlan id': { Driver: 'macvlan', Options: { parent: 'lo.5000' } },
        },
        true,
      );
    },
    differences: [
      { labels: ['mode', 'parent', 'loopback', 'vlan id'], skep: [400], reason: CLIENT_ERROR },
      { labels: ['no swarm'], skep: [503], reason: 'Every swarm request outside a swarm returns 503.' },
    ],
  },
  {
    name: 'config-only networks',
    run: async (session) => {
      const ConfigFrom = { Network: 'template' };
      await session.must(CREATE, {
        Name: 'template',
        ConfigOnly: true,
        IPAM,
        Labels: { a: 'b' },
        Options: { c: 'd' },
      });
      await session.observe('inspect', 'GET /networks/template', { select: FIELDS });
      await createEach(session, {
        from: { ConfigFrom },
        internal: { ConfigOnly: true, Internal: true },
        nested: { ConfigOnly: true, ConfigFrom },
        options: { ConfigFrom, Options: { a: 'b' } },
        pools: { ConfigFrom, IPAM },
        missing: { ConfigFrom: { Network: 'missing' } },
      });
      await session.must(CREATE, { Name: 'user', ConfigFrom });
      await session.observe('remove in use', 'DELETE /networks/template');
      await session.observe('prune', 'POST /networks/prune', { select: ['NetworksDeleted'] });
      await session.observe('remove', 'DELETE /networks/template');
    },
  },
  {
    name: 'list, inspect, remove and prune',
    run: async (session) => {
      const id = String(valueAt(await session.must(CREATE, { Name: 'one', Labels: { a: '1' } }), 'Id'));
      await session.must(CREATE, { Name: 'two', Labels: { a: '2', b: '' } });
      await session.must(CREATE, { Name: 'used' });
      await start(session, 'box', 'used');
      const query = (text: string): string => {
        const [key = '', values = ''] = text.split(':');
        return filterQuery({
          [key]: values.replace('PREFIX', id.slice(0, 12)).replace('MIDDLE', id.slice(20, 32)).split(','),
        });
      };
      const filters =
        'name:o name:^t,used id:PREFIX id:MIDDLE driver:null,host label:a label:a=2,b scope:swarm type:custom type:builtin type:x dangling:true dangling:0 dangling:x dangling:true,false x:y';
      for (const text of filters.split(' ')) {
        await session.observe(`list ${text}`, `GET /networks?${query(text)}`, {
          select: sortedAt('*.Name'),
          ignoreMessage: true,
        });
      }
      for (const path of [
        'missing',
        'one?scope=swarm',
        'one?scope=local',
        'one?verbose=1',
        'one?verbose=x',
      ]) {
        await session.observe(`inspect ${path}`, `GET /networks/${path}`, {
          select: ['Name', 'Services'],
          ignoreMessage: path.endsWith('x'),
        });
      }
      await session.observe('inspect prefix', `GET /networks/${id.slice(0, 12)}`, { select: ['Name'] });
      for (const name of ['missing', 'bridge', 'host', 'used']) {
        await session.observe(`remove ${name}`, `DELETE /networks/${name}`, {
          ignoreMessage: name === 'used',
        });
      }
      for (const text of ['x:y', 'until:1h', 'label:a=3', 'label!:b', 'label:a']) {
        await session.observe(`prune ${text}`, `POST /networks/prune?${query(text)}`, {
          select: sortedAt('NetworksDeleted'),
        });
      }
      const window = `since=1&until=${Date.now() / 1000}&${filterQuery({ network: [id] })}`;
      await session.observe('events', `GET /events?${window}`, {
        select: ({ bytes }) => bytes.toString().match(/(?<="Action":")\w+/g),
      });
    },
    differences: [
      { labels: ['list type:x'], skep: [400], reason: CLIENT_ERROR },
      { labels: ['list dangling:true'], skep: [200, ['one', 'two']], reason: DANGLING },
      { labels: ['list dangling:0'], skep: [200, ['bridge', 'host', 'none', 'used']], reason: DANGLING },
    ],
  },
  {
    name: 'connect and disconnect',
    run: async (session) => {
      await session.must(CREATE, { Name: 'net', IPAM });
      await start(session, 'box', 'bridge');
      await start(session, 'alone', 'none');
      await session.must('POST /containers/create?name=idle', CONTAINER);
      const change = (
        label: string,
        path: string,
        Container: string,
        EndpointConfig?: object,
      ): Promise<unknown> =>
        session.observe(label, `POST /networks/${path}`, {
          body: { Container, EndpointConfig },
          ignoreMessage: true,
        });
      const networksOf = (name: string): Promise<unknown> =>
        session.observe(`networks of ${name}`, `GET /containers/${name}/json`, {
          select: ({ json }) => Object.keys(valueAt(json, 'NetworkSettings.Networks') ?? {}).sort(),
        });
      for (const verb of ['connect', 'disconnect']) {
        await change(`${verb} missing network`, `missing/${verb}`, 'box');
        await change(`${verb} missing container`, `net/${verb}`, 'missing');
        await change(`${verb} host`, `host/${verb}`, 'box');
      }
      const invalid = {
        address: { IPAMConfig: { IPv4Address: 'x' } },
        family: { IPAMConfig: { IPv6Address: '10.81.0.5' } },
        subnet: { IPAMConfig: { IPv4Address: '10.82.0.5' } },
        'link-local': { IPAMConfig: { LinkLocalIPs: ['x'] } },
        mac: { MacAddress: 'x' },
      };
      for (const [label, net] of Object.entries(invalid)) {
        await change(`connect invalid ${label}`, 'net/connect', 'box', net);
        const body = {
          ...CONTAINER,
          HostConfig: { NetworkMode: 'net' },
          NetworkingConfig: { EndpointsConfig: { net } },
        };
        await session.observe(`create invalid ${label}`, 'POST /containers/create', {
          body,
          ignoreMessage: true,
        });
      }
      await change('connect', 'net/connect', 'box', {
        IPAMConfig: { IPv4Address: '10.81.0.7' },
        Aliases: ['www'],
        DriverOpts: { a: 'b' },
      });
      const fields = 'IPAMConfig Aliases MacAddress DriverOpts Gateway IPAddress IPPrefixLen DNSNames'.split(
        ' ',
      );
      await session.observe('endpoint', 'GET /containers/box/json', {
        select: fields.map((field) => `NetworkSettings.Networks.net.${field}`),
      });
      await session.observe('members', 'GET /networks/net', { select: ['Containers'] });
      await change('connect twice', 'net/connect', 'box');
      await change('disconnect', 'net/disconnect', 'box');
      await change('disconnect twice', 'net/disconnect', 'box');
      await networksOf('box');
      await change('connect with mac', 'net/connect', 'box', { MacAddress: '02:00:00:00:00:07' });
      session.note(
        'mac',
        valueAt(await session.must('GET /containers/box/json'), 'NetworkSettings.Networks.net.MacAddress'),
      );
      await session.must('POST /networks/net/disconnect', { Container: 'box' });
      await change('connect from none', 'net/connect', 'alone');
      await change('disconnect none', 'none/disconnect', 'alone');
      await change('connect stopped', 'net/connect', 'idle');
      await change('disconnect stopped', 'bridge/disconnect', 'idle');
      await networksOf('idle');
      await session.must('DELETE /networks/net');
      await session.observe('start on removed network', 'POST /containers/idle/start', {
        ignoreMessage: true,
      });
      await session.observe('force', 'POST /networks/net/disconnect', {
        body: { Container: 'idle', Force: true },
      });
    },
    differences: [
      { labels: ['disconnect twice'], skep: [404], reason: CLIENT_ERROR },
      {
        labels: ['connect host', 'disconnect host'],
        skep: [403],
        reason: 'Both engines reject it; Skep uses one status for the host network.',
      },
      {
        labels: ['disconnect none'],
        skep: [400],
        reason: 'The network mode none is fixed when the container is created.',
      },
      { labels: ['mac'], skep: '02:00:00:00:00:07', reason: 'Docker 26.1 ignores MacAddress on connect.' },
    ],
  },
];
