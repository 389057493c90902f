import {
  DEFAULT_CLUSTER_SETTINGS,
  SESSION_LEVEL,
  SESSION_LEVEL_LABEL,
  HOST_NETWORKS_LABEL,
  type Cluster,
  type Node,
  type Service,
  type User,
  type Volume,
} from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { WIREGUARD_LABEL, WIREGUARD_PROBLEM_LABEL } from '@skep/model/network-encryption';
import { certificateConfigOf, patchCertificateConfig } from '@skep/orchestrator';
import { explainReason } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';
import { Store, type ReadTx, type WriteTx } from '@skep/store';
import { describe, expect, test } from 'vitest';

import type { CheckResult } from '../check.ts';
import { checkEncryption } from './encryption.ts';
import { checkExposure } from './exposure.ts';
import { checkDnsProgram, dockerListenerFindings } from './manager-probes.ts';
import { checkUpgrade } from './operations.ts';
import { checkSettings } from './settings.ts';
import { checkSubnets } from './subnets.ts';
import { checkVolumes } from './volumes.ts';

type Add = (tx: WriteTx) => unknown;

/** Runs a check on a cluster with these objects, and returns one line per finding. */
function run(
  check: (state: { tx: ReadTx; nowMs: number }) => CheckResult,
  cluster: Partial<Cluster>,
  ...objects: Add[]
) {
  const { value } = new Store().plan(
    (tx) => {
      tx.create('cluster', {
        ...DEFAULT_CLUSTER_SETTINGS,
        id: 'cluster',
        spec: defaultClusterSpec(),
        ca: { certificatePem: '', keyPem: '', fingerprint: '' },
        joinTokens: { worker: 'w', manager: 'm' },
        addressPools: [],
        subnetPrefixLength: 24,
        dataPathPort: 4789,
        ...cluster,
      });
      objects.forEach((add) => add(tx));
      return check({ tx, nowMs: 1 });
    },
    { nowMs: 1 },
  );
  return value.findings.map(({ severity, reason }) => {
    const { headline, next, command = '' } = explainReason(reason, { texts: LANGUAGES.en, time: String });
    return `${severity} ${headline} ${next} ${command}`;
  });
}

const matching = (patterns: RegExp[]) => patterns.map((pattern): unknown => expect.stringMatching(pattern));

function node(id: string, labels?: Record<string, string>, change: Partial<Node> = {}): Add {
  const platform = { os: 'linux', architecture: 'x86_64' };
  const resources = { nanoCpus: 1, memoryBytes: 1 };
  return (tx) =>
    tx.create('node', {
      id,
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '192.168.0.1' },
      ...(labels && { description: { hostname: id, platform, resources, engine: { version: '1', labels } } }),
      ...change,
    });
}

function service(spec: Partial<Service['spec']>, change: Partial<Service> = {}): Add {
  const task = {
    container: { image: 'db', mounts: [{ type: 'volume' as const, source: 'data', target: '/data' }] },
  };
  return (tx) =>
    tx.create('service', {
      id: 's',
      specVersion: 1,
      spec: { name: 'db', mode: { type: 'replicated', replicas: 2 }, task, ...spec },
      ...change,
    });
}

function ingress(...subnets: string[]): Add {
  const ipam = subnets.map((subnet) => ({ subnet, gateway: '' }));
  return (tx) => tx.create('network', { id: 'n', spec: { name: 'ingress', ingress: true }, ipam });
}

const DOWN = { status: { state: 'down', addr: '' } } as const;

describe('settings', () => {
  test('the default settings need no hint, and unmasked values get one', () => {
    expect(run(checkSettings, {})).toEqual([]);
    expect(run(checkSettings, { maskSensitiveValues: false })).toEqual(
      matching([/^info .*swarm update --mask-sensitive-values/]),
    );
  });

  test.each<[Partial<Cluster>, Partial<User>, boolean]>([
    [{}, {}, true],
    [{ requireSecondFactor: 'off' }, {}, false],
    [{}, { role: 'deployer' }, false],
    [{}, { disabled: true }, false],
    [{}, { sso: { issuer: 'https://id.example.com', subject: '1', verifiedAtMs: 1 } }, false],
    [{}, { secondFactor: { factors: [], recoveryCodeSha256s: [] } }, false],
  ])('recommends a second factor with %j and the administrator %j: %s', (cluster, change, isShown) => {
    const user: Add = (tx) =>
      tx.create('user', { id: 'u', name: 'ada', role: 'admin', passwordHash: '', ...change });
    expect(run(checkSettings, cluster, user).join().includes('--require-second-factor')).toBe(isShown);
  });

  test('lists a service until a deploy applies its deferred defaults', () => {
    const recorded: Add = (tx) => tx.patch('service', tx.list('service')[0]!.id, { hasSafeDefaults: true });
    const db = service({ task: { container: { image: 'db' } } });
    expect(run(checkSettings, {}, db).join()).toMatch(/metadata service .* until its next deploy/);
    expect(run(checkSettings, {}, db, recorded).join()).not.toContain('next deploy');
  });

  test('names an ignored option, without a masked value', () => {
    const logDriver = { name: 'json-file', options: { compress: 'hunter2' } };
    const db = service({ task: { container: { image: 'db' }, logDriver } });
    expect(run(checkSettings, { maskSensitiveValues: false }, db).at(-1)).toMatch(
      /compress is ignored.*use true or false/,
    );
    expect(run(checkSettings, { maskSensitiveValues: true }, db).at(-1)).toMatch(
      /compress is ignored(?!.*hunter2)/,
    );
  });
});

test('reports the ready nodes that cannot encrypt, only if encryption is in use', () => {
  const objects = [
    node('h1', { [WIREGUARD_LABEL]: `${'A'.repeat(43)}=,7947,1` }),
    node('h2', {}, DOWN),
    node('h3', { [WIREGUARD_PROBLEM_LABEL]: 'wg is not installed' }),
    ingress(),
  ];
  expect(run(checkEncryption, {}, ...objects)).toEqual([]);
  expect(run(checkEncryption, { encryptNetworks: true }, ...objects)).toEqual(
    matching([/^warning h3 cannot join .*wg is not installed/, /^info .*not encrypted: ingress/]),
  );
});

test.each([
  ['10.0.0.2', '10.0.0.2', true, []],
  ['10.0.0.2', '203.0.113.2,10.0.0.2', true, [80]],
  ['10.0.0.2', '203.0.113.2,10.0.0.2', false, [4789, 80]],
  ['203.0.113.2', '10.0.0.2', true, [7946, 4789, 80, 82]],
])('a worker at %s with the interfaces %s, strict: %s, exposes %j', (addr, interfaces, isStrict, open) => {
  const labels = {
    'skep.host-addresses': interfaces,
    'skep.node-ports': `manager=2377/tcp,image=7946/tcp@${addr}`,
  };
  const ports = [undefined, '127.0.0.1', '10.0.0.2'].map(
    (hostIp, at) =>
      ({ protocol: 'tcp', targetPort: 80, publishMode: 'host', publishedPort: 80 + at, hostIp }) as const,
  );
  const lines = run(
    checkExposure,
    { strictNodeAddresses: isStrict },
    node('h1', labels, { status: { state: 'ready', addr } }),
    ingress(),
    service({}, { endpoint: { mode: 'vip', ports, virtualIps: [] } }),
  );
  expect(
    lines
      .join()
      .match(/\d+(?=\/)/g)
      ?.map(Number) ?? [],
  ).toEqual(open);
});

test.each<[string, string[], string, RegExp[]]>([
  ['10.56.0.0/13', ['10.56.0.0/24'], '10.0.1.0/24,10.0.0.0/8', []],
  ['10.56.0.0/13', ['10.56.0.0/24'], '10.56.1.5,10.56.0.0/16', [/^warning .*overlaps 10.56.0.0\/16.* h1/]],
  ['10.0.0.0/8', ['10.0.0.0/24'], '10.0.1.5', [/^info .*addr-pool 10.56/, /^info .*same \/16 as ingress/]],
  ['10.56.0.0/13', ['10.0.0.0/24', '10.56.0.0/24'], '', [/^info .*uses 10.0.0.0\/24, outside.*--force/]],
  ['10.56.0.0/24', ['10.0.0.0/24'], '', [/^info .*no free subnet/]],
])('pool %s, ingress %j, host networks %j', (pool, subnets, hosts, expected) => {
  const objects = [node('h1', { [HOST_NETWORKS_LABEL]: hosts }), ingress(...subnets)];
  expect(run(checkSubnets, { addressPools: [pool] }, ...objects)).toEqual(matching(expected));
});

test.each([
  ['203.0.113.2', {}, [/^warning .*h1, h2 in plain text: ingress/]],
  ['203.0.113.2', { hasEncryptedLinks: true }, []],
  ['10.0.0.2', {}, []],
] as const)('overlay traffic between nodes at %s with %j raises the alerts %j', (addr, change, expected) => {
  const nodes = ['h1', 'h2'].map((id) =>
    node(id, { 'skep.host-addresses': addr }, { status: { state: 'ready', addr }, ...change }),
  );
  const lines = run(checkExposure, {}, ...nodes, ingress());
  expect(lines.filter((line) => !line.startsWith('info'))).toEqual(matching([...expected]));
});

test('one warning names the nodes that run an older version', () => {
  const at = (id: string, level: number): Add => node(id, { [SESSION_LEVEL_LABEL]: String(level) });
  const check = (...nodes: Add[]) =>
    run(({ tx }) => checkUpgrade({ tx, nodeOf: (id) => tx.get('node', id) }), {}, ...nodes);
  const current = [at('h1', SESSION_LEVEL), at('ahead', SESSION_LEVEL + 1), node('joining')];
  expect(check(...current)).toEqual([]);
  expect(check(...current, at('h2', SESSION_LEVEL - 1), node('h3', {}))).toEqual(
    matching([/^warning .*older version.*: h2, h3\. /]),
  );
});

describe('volumes', () => {
  const observed = { storage: 'local', copyId: 'c', hasData: true } as const;
  const copy = (nodeId: string, slot?: number, change: Partial<Volume> = {}): Add => {
    const users = slot === undefined ? [] : [{ service: 'db', slot }];
    return (tx) =>
      tx.create('volume', {
        id: `${nodeId}/data`,
        name: 'data',
        nodeId,
        nodeName: nodeId,
        observed,
        users,
        ...change,
      });
  };
  const backup: Add = (tx) => {
    const volumes = ['h1', 'h2', 'lost'].map((name) => ({ node: name, name: 'data' }));
    tx.create('backup', { id: 'b', name: 'b', place: '/b', nodeId: 'h1', endedAtMs: 1, volumes });
  };
  const stale = copy('h2', undefined, { stale: { reason: 'moved', sinceMs: 1 } });
  const absent = { observed: { ...observed, missing: 'absent' } } as const;
  const nodes = [node('h1'), node('h2'), node('lost', undefined, DOWN)];

  test.each<[string, Add[], RegExp[]]>([
    ['no backup', [copy('h1', 1)], [/^info No backup includes data/]],
    ['one copy for each replica', [backup, copy('h1', 1), copy('h2', 2)], []],
    ['an unexplained copy', [backup, copy('h1', 1), copy('h2')], [/^info .*several .* on h1, h2/]],
    ['a stale copy', [backup, copy('h1', 1), stale], [/^info .*volume rm data --node h2/]],
    ['a lost node, whose stale copy must stay', [backup, copy('lost', 1), stale], [/^error .*recover lost/]],
    ['a lost node without a backup', [copy('lost', 1)], [/^error .*no known backup/]],
    ['a missing disk', [backup, copy('h1', 1, absent), stale], [/^error .*Mount its disk/]],
    ['a missing disk that no service uses', [copy('h1', undefined, absent)], [/^info .*Mount its disk/]],
  ])('%s', (_title, objects, expected) => {
    expect(run(checkVolumes, { volumeFailover: false }, service({}), ...nodes, ...objects)).toEqual(
      matching(expected),
    );
  });

  test.each([
    [true, /^warning No backup includes data/],
    [false, /^info No backup includes data/],
  ])('an old volume in no backup raises an alert only if it has data (%s)', (hasData, expected) => {
    const later = ({ tx }: { tx: ReadTx }) => checkVolumes({ tx, nowMs: 2 * 86_400_000 });
    const volume = copy('h1', 1, { observed: { ...observed, hasData } });
    expect(run(later, { volumeFailover: false }, service({}), ...nodes, volume)).toEqual(
      matching([expected]),
    );
  });

  test('failover puts only replicated services at risk', () => {
    const check = (...objects: Add[]) =>
      run(checkVolumes, { volumeFailover: true }, backup, ...nodes, ...objects);
    expect(check(service({}), copy('h1', 1))).toEqual(matching([/db would start.*--volume-failover=false/]));
    expect(check(service({ mode: { type: 'global' } }), copy('h1', 0))).toEqual([]);
  });
});

test('a manager without the DNS program is a warning, and one without a result is unknown', () => {
  const provider: Add = (tx) =>
    patchCertificateConfig(tx, {
      settings: { ...certificateConfigOf(tx).settings, dnsProvider: { type: 'hook', name: 'lab' } },
    });
  const dnsProgram = {
    program: { names: ['lexicon'], remedy: 'install it' },
    managers: ['m1', 'm2'].map((name) => ({ nodeId: name, node: name, isInstalled: name === 'm1' })),
    missing: [{ nodeId: 'm3', node: 'm3', reason: 'down' }],
  };
  expect(run(checkDnsProgram, {})).toEqual([]);
  expect(run(checkDnsProgram, {}, provider)).toEqual(matching([/^unknown .*no recent result/]));
  expect(run(({ tx }) => checkDnsProgram({ tx, dnsProgram }), {}, provider)).toEqual(
    matching([/^warning lexicon is not installed on m2; install it/, /^unknown .* on m3: down/]),
  );
});

test.each([
  [false, undefined, []],
  [true, undefined, [/^unknown .*no recent result/]],
  [true, [{ node: 'm1' }, { node: 'm2', error: 'expired' }], [/^unknown .* of m2: expired/]],
])('a Docker listener (enabled: %s) with the handshakes %j', (isEnabled, dockerEndpoints, expected) => {
  const lines = run(({ tx }) => ({ checked: 1, findings: dockerListenerFindings({ tx, dockerEndpoints }) }), {
    dockerListener: { isEnabled, port: 2376, hosts: [], caSha256: '' },
  });
  expect(lines).toEqual(matching(expected));
});
