import { readFileSync } from 'node:fs';

import { describe, expect, test } from 'vitest';

import { exportStack, parseStack } from '@skep/compose';
import { compact, convertComposeProject } from '@skep/docker-api';
import { isRecord, mergePatch, present } from '@skep/kernel';
import { STACK_LABEL, START_AFTER_LABEL, expandTemplate, type ServiceSpec } from '@skep/model';

type Converted = ReturnType<typeof convertComposeProject>;
/** JSON merge patches by container or network name. */
type Patches = Readonly<Record<string, object>>;

/**
 * Converts inspect responses that were recorded from dockerd 26.1, one per line. Compose 2.40 started `shop`.
 * docker-compose 1.29 started `old`, and then failed to recreate its `db`. Only `web` keeps its zero values.
 */
function convert(name: 'shop' | 'old', patches: Patches = {}): Converted {
  const file = new URL(`projects/compose-${name === 'old' ? 'v1' : 'v2'}.jsonl`, import.meta.url);
  const responses = readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line))
    .filter(isRecord)
    .map((response) => mergePatch(response, patches[String(response['Name']).replace('/', '')] ?? {}))
    .filter(isRecord);
  const having = (field: string) => responses.filter((response) => field in response);
  return convertComposeProject({
    name,
    containers: having('State'),
    images: having('RepoTags'),
    networks: having('IPAM'),
  });
}

const serviceOf = ({ services }: Converted, key: string): ServiceSpec =>
  present(
    services.find(({ name }) => name.endsWith(`_${key}`)),
    key,
  );

const web = (patch: object): Patches => ({ 'shop-web-1': patch });
const webHost = (HostConfig: object): Patches => web({ HostConfig });
const webEndpoint = (endpoint: object): Patches =>
  web({ NetworkSettings: { Networks: { shop_back: endpoint } } });
const anonymous = (Name: string): object => ({ Mounts: [{ Type: 'volume', Name, Destination: '/data' }] });
const owned = { labels: { [STACK_LABEL]: 'shop' } };
const hashName: unknown = expect.stringMatching(/^[0-9a-f]{64}$/);

/** Settings that the recording machine or its Docker version could not provide. */
const MORE_SETTINGS = web({
  Config: { Tty: true, OpenStdin: true, StopSignal: 'SIGINT', Entrypoint: ['/init'] },
  HostConfig: {
    Init: true,
    NanoCpus: 1_500_000_000,
    MemorySwap: -1,
    MemorySwappiness: 0,
    CpusetCpus: '0-1',
    OomScoreAdj: 100,
    OomKillDisable: null,
    BlkioWeight: 300,
    BlkioDeviceReadBps: [{ Path: '/dev/sda', Rate: 1024 }],
    DeviceCgroupRules: ['c 1:3 rwm'],
    DeviceRequests: [
      { Driver: 'nvidia', Count: -1, Capabilities: [['gpu']] },
      { Driver: 'cdi', DeviceIDs: ['vendor.test/fpga=0'] },
    ],
    SecurityOpt: ['apparmor=web', 'label=type:web_t'],
    MaskedPaths: [],
    ExtraHosts: ['six.test:2001:db8::1'],
  },
});

describe('a project of Compose v2', () => {
  const shop = convert('shop');

  test('has one service per Compose service, with its running containers as replicas', () => {
    expect(shop.blockers).toEqual([]);
    expect(shop.services.map(({ name, mode }) => [name, 'replicas' in mode && mode.replicas])).toEqual([
      ['shop_db', 1],
      ['shop_migrate', 0],
      ['shop_monitor', 1],
      ['shop_web', 1],
      ['shop_worker', 2],
    ]);
  });

  test('keeps only what differs from the image, and names anonymous volumes', () => {
    expect(serviceOf(shop, 'db').task).toEqual({
      container: {
        image: 'registry.test/db:1',
        ...owned,
        env: ['GREETING={{"{{"}}.Node.ID}}', 'KEEP=', 'MODE=prod', 'PRICE=$5'],
        mounts: [
          { type: 'volume', source: hashName, target: '/data', volume: owned },
          { type: 'volume', source: 'shop_files', target: '/files', volume: owned },
          { type: 'bind', source: '/srv/shop/token.txt', target: '/run/secrets/token', readOnly: true },
          { type: 'tmpfs', target: '/dev/shm', tmpfs: { sizeBytes: 128 * 1024 ** 2 } },
        ],
      },
      restart: { condition: 'any' },
      networks: [
        {
          target: 'shop_back',
          aliases: ['db', 'postgres', 'sql', 'database', 'db-1', 'shop-db-1'],
          ipv4Address: '172.29.0.10',
        },
      ],
    });
  });

  test('passes braces in variables unchanged to the container', () => {
    const [line = ''] = serviceOf(shop, 'db').task.container.env ?? [];
    const context = {
      Service: { ID: '', Name: '', Labels: {} },
      Node: { ID: 'node', Hostname: '', Platform: { Architecture: '', OS: '' } },
      Task: { ID: '', Name: '', Slot: '' },
    };
    expect(expandTemplate(line, context, 'env')).toBe('GREETING={{.Node.ID}}');
  });

  test('converts the settings of a container', () => {
    const { task, endpoint } = serviceOf(shop, 'web');
    expect(task.container).toEqual({
      image: 'registry.test/app:1',
      labels: { tier: 'front', ...owned.labels },
      hostname: 'www',
      domainname: 'shop.test',
      dir: '/tmp',
      user: '1000',
      groups: ['44'],
      readOnly: true,
      stopGracePeriodNs: 1e9,
      healthcheck: { test: ['CMD-SHELL', 'true'], intervalNs: 5e9, retries: 2 },
      mounts: [
        { type: 'volume', source: 'shop_files', target: '/files', volume: { noCopy: true, ...owned } },
        { type: 'bind', source: '/srv/shop/html', target: '/html', readOnly: true },
        { type: 'volume', source: hashName, target: '/scratch', volume: owned },
        { type: 'tmpfs', target: '/cache', tmpfs: { sizeBytes: 1024 ** 2 } },
        {
          type: 'tmpfs',
          target: '/run',
          tmpfs: { sizeBytes: 2 * 1024 ** 2, mode: 0o700, options: ['exec'] },
        },
      ],
      hosts: ['10.0.0.9 api.test', 'host-gateway host.docker.internal'],
      dns: { nameservers: ['10.0.0.53'], search: ['shop.test'] },
      sysctls: { 'net.core.somaxconn': '1024' },
      capabilityAdd: ['CAP_NET_ADMIN'],
      capabilityDrop: ['CAP_MKNOD'],
      ulimits: [{ name: 'nofile', soft: 1000, hard: 2000 }],
      privileges: { noNewPrivileges: true, seccomp: { mode: 'unconfined' } },
      hostAccess: { devices: [{ hostPath: '/dev/null', containerPath: '/dev/sink', permissions: 'rw' }] },
      tuning: { cpuShares: 512 },
    });
    expect(task).toMatchObject({
      resources: {
        limits: { memoryBytes: 64 * 1024 ** 2, pids: 100 },
        reservations: { memoryBytes: 32 * 1024 ** 2 },
      },
      restart: { condition: 'on-failure', maxAttempts: 3 },
      logDriver: { name: 'local', options: { 'max-size': '1m' } },
    });
    const host = { protocol: 'tcp', publishMode: 'host' };
    const loopback = { protocol: 'udp', publishMode: 'host', hostIp: '127.0.0.1' };
    expect(endpoint?.ports).toEqual([
      { ...host, targetPort: 80, publishedPort: 8080 },
      { ...host, targetPort: 81 },
      { ...host, targetPort: 82, publishedPort: 8101 },
      { ...loopback, targetPort: 90, publishedPort: 9000 },
      { ...loopback, targetPort: 91, publishedPort: 9001 },
    ]);
  });

  test('converts GPUs, confinement and cgroup tuning', () => {
    const { container } = serviceOf(convert('shop', MORE_SETTINGS), 'web').task;
    expect(container).toMatchObject({
      command: ['/init'],
      args: ['sleep', '600'],
      init: true,
      stopSignal: 'SIGINT',
      hosts: ['2001:db8::1 six.test'],
      privileges: { seLinux: { type: 'web_t' } },
      hostAccess: {
        gpus: [{ driver: 'nvidia' }, { driver: 'cdi', ids: ['vendor.test/fpga=0'] }],
        cgroupMode: 'host',
        appArmorProfile: 'web',
        systemPaths: 'unconfined',
      },
      tuning: {
        memorySwapBytes: -1,
        memorySwappiness: 0,
        diskLimits: [{ kind: 'readBytes', perSecond: 1024 }],
      },
    });
  });

  test('omits what Docker adds for host namespaces', () => {
    expect(serviceOf(shop, 'monitor').task).toEqual({
      container: {
        image: 'registry.test/app:1',
        ...owned,
        hostAccess: { privileged: true, pidMode: 'host' },
      },
      restart: { condition: 'none' },
      networks: [{ target: 'host' }],
    });
  });

  test('replaces a cleared entrypoint with the command', () => {
    const { command, args, healthcheck } = serviceOf(shop, 'migrate').task.container;
    expect({ command, args, healthcheck }).toEqual({ command: ['true'], healthcheck: { test: ['NONE'] } });
  });

  test('waits for the dependencies of a finished one-shot service instead of for that service', () => {
    expect(serviceOf(shop, 'web').labels?.[START_AFTER_LABEL]).toBe('shop_db:healthy');
  });

  test('shares the volumes of volumes_from by name', () => {
    const mountsOf = (key: string) => serviceOf(shop, key).task.container.mounts;
    expect(mountsOf('worker')).toEqual(mountsOf('db')?.slice(0, 3));
  });

  test('labels only its networks, and keeps only explicit subnets', () => {
    const overlay = { driver: 'overlay', attachable: true };
    expect(shop.networks).toEqual([
      { name: 'proxy', ...overlay },
      {
        name: 'shop_back',
        ...overlay,
        ...owned,
        internal: true,
        ipam: { configs: [{ subnet: '172.29.0.0/24' }] },
      },
      { name: 'shop_default', ...overlay, ...owned },
    ]);
  });

  test('keeps a port private that the daemon binds to loopback by default', () => {
    const Ports = { '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '8080' }] };
    const { endpoint } = serviceOf(convert('shop', web({ NetworkSettings: { Ports } })), 'web');
    expect(endpoint?.ports?.[0]).toMatchObject({ publishedPort: 8080, hostIp: '127.0.0.1' });
  });

  test('lists its differences', () => {
    expect(shop.differences).toMatchInlineSnapshot(`
      [
        "Service shop_db unsets the image's variable KEEP, which will be empty instead; set a value if the application needs one.",
        "Service shop_db keeps 172.29.0.10 on shop_back as its virtual IP, and its container gets another address; make it listen on 0.0.0.0, and allow the subnet where that address is trusted.",
        "Service shop_migrate is not running and gets 0 replicas; scale it to 1 to run it.",
        "Service shop_monitor uses the host network and will have its node's hostname; set hostname if it must be server.",
        "Service shop_web will not wait for migrate, which is not running; add it to depends_on again if it must run before each update.",
        "Service shop_web publishes port 81/tcp on a random port, which will change; set a port to keep it fixed.",
        "Service shop_web publishes port 82/tcp on a free port of 8100-8110, and will always use 8101; publish it in ingress mode before you scale it.",
        "Service shop_web has a memory reservation, and will start only on a node with that much unreserved memory; lower it if the task stays pending.",
        "Service shop_worker has replicas whose names, such as shop-worker-1, will not resolve; connect to worker.",
      ]
    `);
  });

  test.each<[string, Patches]>([
    ['storage_opt', webHost({ StorageOpt: { size: '1G' } })],
    ['HostConfig.Future', webHost({ Future: true })],
    ['awslogs', webHost({ LogConfig: { Type: 'awslogs' } })],
    ['option dev', webHost({ Tmpfs: { '/run': 'dev' } })],
    ['stop timeout', web({ Config: { StopTimeout: -1 } })],
    ['paused', web({ State: { Paused: true } })],
    ['00:11:22:33:44:55', webEndpoint({ MacAddress: '00:11:22:33:44:55' })],
    ['192.0.2.1', webHost({ PortBindings: { '80/tcp': [{ HostIp: '192.0.2.1', HostPort: '80' }] } })],
    ['does not publish', { postgres: { HostConfig: { PublishAllPorts: true } } }],
    [
      'different settings',
      { 'shop-worker-1': { Config: { Labels: { 'com.docker.compose.config-hash': 'a' } } } },
    ],
    ['traefik', { proxy: { Containers: { abc: { Name: 'traefik' } } } }],
    ['IPv6', { shop_back: { EnableIPv6: true } }],
  ])('reports a difference: %s', (text, patches) => {
    const { differences, blockers } = convert('shop', patches);
    expect(differences.filter((line) => !shop.differences.includes(line))).toEqual([
      expect.stringContaining(text),
    ]);
    expect(blockers).toEqual([]);
  });

  test('keeps IPv6 on networks and ports', () => {
    const bindings = ['::1', '0.0.0.0', '::'].map((HostIp) => ({
      HostIp,
      HostPort: HostIp === '::1' ? '81' : '80',
    }));
    const { services, networks, blockers } = convert('shop', {
      ...webHost({ PortBindings: { '80/tcp': bindings } }),
      shop_back: { EnableIPv6: true },
    });
    const ports = services.find(({ name }) => name === 'shop_web')?.endpoint?.ports;
    expect(
      ports
        ?.filter(({ targetPort }) => targetPort === 80)
        .map(({ hostIp, publishedPort }) => [hostIp, publishedPort]),
    ).toEqual([
      ['::1', 81],
      [undefined, 80],
    ]);
    expect(networks.find(({ name }) => name === 'shop_back')?.ipv6).toBe(true);
    expect(blockers).toEqual([]);
  });

  test.each<[string, Patches]>([
    ['network namespace', webHost({ NetworkMode: 'container:abc' })],
    ['PID namespace', webHost({ PidMode: 'container:abc' })],
    ['runsc', webHost({ Runtime: 'runsc' })],
    ['real-time', webHost({ CpuRealtimeRuntime: 1000 })],
    ['seccomp', webHost({ SecurityOpt: ['seccomp={"defaultAction":"SCMP_ACT_ALLOW"}'] })],
    ['writable-cgroups', webHost({ SecurityOpt: ['writable-cgroups=true'] })],
    ['tuning.cpuShares', webHost({ CpuShares: 1 })],
    ['fd00::5', webEndpoint({ IPAMConfig: { IPv6Address: 'fd00::5' } })],
    ['container redis', webEndpoint({ Links: ['redis:cache'] })],
    ['also a name of shop_migrate', webEndpoint({ Links: ['postgres:migrate'] })],
    ['would run twice', { 'shop-migrate-1': { State: { Running: true } } }],
    ['separate volume', { 'shop-worker-1': anonymous('a'), 'shop-worker-2': anonymous('b') }],
    ['macvlan', { proxy: { Driver: 'macvlan' } }],
    ['enable_icc', { proxy: { Options: { 'com.docker.network.bridge.enable_icc': 'false' } } }],
  ])('reports a blocker: %s', (text, patches) => {
    expect(convert('shop', patches).blockers).toEqual([expect.stringContaining(text)]);
  });
});

test('a project of docker-compose 1 keeps its links and volumes after a failed update', () => {
  const old = convert('old');
  expect(old.blockers).toEqual([]);
  expect(old.services.map(({ name, task }) => [name, task.networks])).toEqual([
    ['old_db', [{ target: 'old_default', aliases: ['db', 'old_db_1', 'database', 'db_1'] }]],
    ['old_legacy', [{ target: 'bridge' }]],
    ['old_web', [{ target: 'old_default', aliases: ['web', 'old_web_1'] }]],
  ]);
  expect(serviceOf(old, 'web').task.container.mounts).toEqual(serviceOf(old, 'db').task.container.mounts);
  expect(old.differences[0]).toContain('start order');
});

test('a project without containers is blocked, and a malformed response is rejected', () => {
  const empty = { name: 'shop', containers: [], images: [], networks: [] };
  expect(convertComposeProject(empty).blockers).toEqual([expect.stringContaining('has no containers')]);
  expect(() => convert('shop', webHost({ Memory: 'much' }))).toThrow('containers.3.HostConfig.Memory');
});

test.each<['shop' | 'old', string, Patches]>([
  ['shop', 'as recorded', {}],
  ['shop', 'with more settings', MORE_SETTINGS],
  ['old', 'as recorded', {}],
])('the specs of %s survive exportStack and parseStack %s', (name, _, patches) => {
  const { services, networks: all } = convert(name, patches);
  const networks = all.filter(({ labels }) => labels?.[STACK_LABEL] === name);
  const result = parseStack({
    name,
    text: exportStack({ name, services, networks, secrets: [], configs: [] }),
  });
  expect(result).toMatchObject({ ok: true });
  const stack = result.ok ? result.stack : undefined;
  // The parser adds the image label, and an alias that has no effect on the default bridge.
  const comparable = ({ labels, task, ...spec }: ServiceSpec): unknown =>
    compact({
      ...spec,
      labels: { ...labels, 'com.docker.stack.image': undefined },
      task: { ...task, networks: task.networks?.map((use) => (use.target === 'bridge' ? use.target : use)) },
    });
  expect(stack?.services.map(comparable)).toEqual(services.map(comparable));
  expect(new Set(stack?.networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec))).toEqual(
    new Set(networks),
  );
});
