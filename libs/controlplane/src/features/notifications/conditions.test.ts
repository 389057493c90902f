import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';

import { CLUSTER } from '@skep/health';
import { CERTIFICATE_CONFIG_ID, type Node, type Service } from '@skep/model';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { certificateIdOf } from '@skep/orchestrator';
import { expect, test } from 'vitest';

import { evaluateConditions } from './conditions.ts';
import { EVENT_MAX_AGE_MS } from './one-time-events.ts';
import { NO_USAGE, conditionsOf, stateOf, type Objects } from './testing/conditions-of.ts';

const NOW = 1_800_000_000_000;
const DAY = 86_400_000;
const meta = { version: 1, createdAtMs: 1, updatedAtMs: 1 };

function node(id: string, more: Partial<Node> = {}): Node {
  return {
    ...meta,
    id,
    spec: { name: id, role: 'worker', availability: 'active' },
    status: { state: 'ready', addr: '10.0.0.1' },
    ...more,
  };
}

/** A service without tasks. It is down unless it has no replicas. */
function service(id: string, replicas: number, updateStatus?: Service['updateStatus']): Service {
  const spec: Service['spec'] = {
    name: `shop_${id}`,
    labels: { 'com.docker.stack.namespace': 'shop' },
    task: { container: { image: 'web:1' } },
    mode: { type: 'replicated', replicas },
  };
  return { ...meta, id, spec, specVersion: 1, ...(updateStatus === undefined ? {} : { updateStatus }) };
}

interface Given extends Objects {
  readonly services?: readonly Service[];
  readonly nodes?: readonly Node[];
  readonly diskOf?: () => object | undefined;
  readonly nowMs?: number;
}

function evaluate({
  services = [],
  nodes = [],
  diskOf = () => ({ diskBytes: 2, diskFreeBytes: 1 }),
  nowMs = NOW,
  ...more
}: Given) {
  const sample = {
    figures: { cpus: 1, memoryBytes: 2, memoryFreeBytes: 1, ...diskOf() },
    perSecond: { cpuSecondsTotal: 0 },
  };
  const tx = stateOf({ service: services, node: nodes, ...more }, nowMs - DAY);
  return conditionsOf(tx, nowMs, { usage: { ...NO_USAGE, node: () => sample } });
}

/** Any certificate serves as a CA here, because only its expiry is read. */
const CA = { certificatePem: rootCertificates[0]! };
const CA_EXPIRY_MS = new X509Certificate(CA.certificatePem).validToDate.getTime();
const dockerListener = { isEnabled: true, caSha256: 'ca' };
const dockerCa = (ca: object) => ({ certificateConfig: [{ id: CERTIFICATE_CONFIG_ID, dockerCa: ca }] });

const alerts = (given: Given): string[] =>
  evaluate(given).conditions.map(({ key, severity, reason }) => `${severity} ${key} ${reason.code}`);

test('a healthy cluster has no conditions', () => {
  expect(alerts({ nodes: [node('w1')], services: [service('web', 0)] })).toEqual([]);
});

test('reports a service that is down, with its stack', () => {
  expect(alerts({ services: [service('web', 2)] })).toEqual(['error service:web service.down']);
  const { conditions, subjectOf } = evaluate({ services: [service('web', 2)] });
  expect(conditions[0]).toMatchObject({ name: 'shop_web', stack: 'shop', holdMs: 60_000 });
  expect(subjectOf('service:web')).toMatchObject({ kind: 'service', name: 'shop_web' });
  expect(subjectOf('service:gone')).toBeUndefined();
  expect(evaluate({ services: [service('web', 0)] }).subjectOf('service:web')).toBeUndefined();
});

test('reports the outcome of a recent rollout', () => {
  const status = (state: 'completed' | 'paused' | 'rollback_started' | 'updating', message = '') => ({
    state,
    startedAtMs: NOW - 5000,
    message,
  });
  const web = (update: Service['updateStatus']) => ({ services: [service('web', 0, update)] });
  const at = String(NOW - 5000);
  expect(alerts(web(status('completed')))).toEqual([`info news:done:web:${at} service.updated`]);
  expect(alerts(web(status('paused')))).toEqual(['error rollout:web service.paused']);
  expect(alerts(web({ ...status('paused'), pausedBy: 'user:ada' }))).toEqual([]);
  expect(alerts(web(status('rollback_started', 'update rolled back due to failure of task x')))).toEqual([
    `error news:back:web:${at} service.rolledBack`,
  ]);
  const undone = service('web', 0, status('rollback_started', 'manually requested rollback'));
  expect(alerts({ services: [{ ...undone, previousSpec: undone.spec }] })).toEqual([]);
  const finished = service('web', 0, { ...status('completed'), state: 'rollback_completed' });
  expect(alerts({ services: [{ ...finished, previousSpec: finished.spec }] })).toEqual([
    `info news:back:web:${at} service.rolledBack`,
  ]);
  expect(alerts(web({ ...status('completed'), isRevisionRollback: true }))).toEqual([
    `info news:back:web:${at} service.rolledBack`,
  ]);
  // A rollback can finish between two checks.
  expect(alerts(web({ ...status('completed'), state: 'rollback_completed' }))).toEqual([
    `error news:back:web:${at} service.rolledBack`,
  ]);
  expect(alerts(web({ ...status('completed'), completedAtMs: NOW - EVENT_MAX_AGE_MS - 1 }))).toEqual([]);
  // An update may fix a service that is down.
  const updating = evaluate({ services: [service('web', 2, status('updating'))] });
  expect(updating.conditions).toEqual([]);
  expect([...updating.indeterminate]).toContain('service:web');
});

test('reports a rollout that a failed dependency blocks as an error at once', () => {
  const waitingFor = { service: 'db', failure: { service: 'db', cause: 'failed' } } as const;
  expect(evaluate({ services: [{ ...service('web', 1), waitingFor }] }).conditions).toMatchObject([
    { kind: 'rollout', severity: 'error', holdMs: 0, reason: { code: 'service.blocked' } },
  ]);
});

test('reports an unreachable manager and its node as one alert', () => {
  const status = { state: 'down', addr: '10.0.0.1' } as const;
  const manager = (reachability: 'reachable' | 'unreachable', raftId: number) => ({
    manager: { raftId, addr: '10.0.0.1:2377', reachability, isLeader: false },
  });
  const nodes = [
    node('m1', manager('reachable', 1)),
    node('m2', manager('reachable', 2)),
    node('m3', { ...manager('unreachable', 3), status }),
    node('w1', { status }),
  ];
  expect(alerts({ nodes }).sort()).toEqual(['error manager:m3 manager.lost', 'error node:w1 node.down']);
  expect([...evaluate({ nodes }).indeterminate]).toContain('node:m3');
});

test('reports expiring certificates and full disks', () => {
  const certificate = (leftDays: number) => ({
    certificate: {
      issuedAtMs: NOW - (90 - leftDays) * DAY,
      expiresAtMs: NOW + leftDays * DAY,
      fingerprint: '',
    },
  });
  const nodes = [node('w1', certificate(40)), node('w2', certificate(20))];
  expect(alerts({ nodes })).toEqual(['warning certificate:w2 cluster.certificate']);
  const root = (days: number) => alerts({ cluster: [{ ca: CA }], nowMs: CA_EXPIRY_MS - days * DAY });
  expect([root(31), root(29)]).toEqual([[], ['warning certificate:root cluster.root']]);
  expect(alerts({ nodes: [node('w1')], cluster: [{ caRotation: { stepId: 's' } }] })).toEqual([
    'warning certificate:rotation cluster.caRotation',
  ]);
  const disk = (diskFreeBytes: number) => ({
    nodes: [node('w1')],
    diskOf: () => ({ diskBytes: 100, diskFreeBytes }),
  });
  expect(alerts(disk(10))).toEqual([]);
  expect(alerts(disk(9))).toEqual(['warning disk:w1 cluster.disk']);
  expect(alerts(disk(2))).toEqual(['error disk:w1 cluster.disk']);
  expect([...evaluate({ nodes: [node('w1')], diskOf: () => undefined }).indeterminate]).toContain('disk:w1');
});

function backups(...records: object[]): Given {
  const place = { type: 'folder', path: '/b' };
  const common = { place: '/b', name: 'skep-20270115T080000Z.backup', endedAtMs: NOW };
  return {
    backupPlan: [{ id: 'p', place, timing: { type: 'interval', everyMs: DAY } }],
    backup: records.map((each, index) => ({ id: String(index), ...common, ...each })),
  };
}

test.each([
  ['good', { rev: 1 }, []],
  ['incomplete', { rev: 1, history: { error: 'down' } }, ['error backup cluster.backup']],
  ['damaged', { rev: 1, error: 'bad checksum' }, ['error backup:damaged cluster.backupDamaged']],
  ['months old', { rev: 1, endedAtMs: NOW - 90 * DAY }, ['error backup:overdue cluster.backup']],
  ['failed', { error: 'no space' }, ['error backup cluster.backup', 'error backup:overdue cluster.backup']],
])('the only backup is %s', (_title, record, expected) => {
  expect(alerts(backups(record))).toEqual(expected);
});

test('during a recovery, the paused schedule is reported instead of the last backup', () => {
  const cluster = [{ recovery: { sinceMs: 1 } }];
  expect(evaluate({ ...backups({ error: 'no space' }), cluster }).conditions).toMatchObject([
    { severity: 'warning', reason: { code: 'cluster.recovery' }, holdMs: 3_600_000 },
  ]);
});

test('each condition of a node is one alert, which does not end while the node is down', () => {
  const conditions = ['cloned', 'diskPressure'].map((kind) => ({ kind, sinceMs: 1 }));
  const nodes = (state: 'ready' | 'down'): Node[] => [
    node('w1', { status: { state, addr: '', conditions } }),
  ];
  const diskOf = () => ({ diskBytes: 100e9, diskFreeBytes: 1e9 });
  expect(alerts({ nodes: nodes('ready'), diskOf })).toEqual([
    'error node:w1:node.cloned node.cloned',
    'error disk:w1 node.diskPressure',
  ]);
  expect([...evaluate({ nodes: nodes('down') }).indeterminate]).toEqual(
    expect.arrayContaining(['node:w1:node.cloned', 'disk:w1']),
  );
});

test('the certificate of a domain alerts if it is missing, is not renewed or has expired', () => {
  const failure = { code: 'certificate.noRecord', attempts: 100 };
  const bundle = (days: number, hosts: string[] = []) => ({
    notBeforeMs: NOW - 80 * DAY,
    notAfterMs: NOW + days * DAY,
    hosts,
  });
  const certificate = [
    { name: 'valid.test', bundle: bundle(60) },
    { name: 'new.test' },
    { name: 'missing.test', failure },
    { name: 'overdue.test', bundle: bundle(5), failure },
    { name: 'expired.test', bundle: bundle(-1) },
    { name: 'upload.test', bundle: bundle(5, ['upload.test']), source: 'uploaded' },
  ].map((each) => ({ id: certificateIdOf('automatic', each.name), source: 'acme', ...each }));
  const web = service('web', 0);
  const labels = { 'skep.domain': certificate.map(({ name }) => name).join() };
  const { conditions, subjectOf } = evaluate({
    certificate,
    services: [{ ...web, spec: { ...web.spec, labels } }],
  });
  const sent = conditions.filter(({ key }) => key.startsWith('tls:'));
  expect(sent.map(({ severity, name, reason, holdMs }) => [severity, name, reason.code, holdMs])).toEqual([
    ['error', 'expired.test', 'certificate.expired', 0],
    ['error', 'missing.test', 'certificate.missing', 900_000],
    ['warning', 'overdue.test', 'certificate.renewal', 900_000],
    ['warning', 'upload.test', 'certificate.uploadExpiring', 0],
  ]);
  expect([subjectOf(`tls:${certificate[0]!.id}`)?.name, subjectOf('tls:removed')]).toEqual([
    'valid.test',
    undefined,
  ]);
});

test.each([
  [366, 31, []],
  [366, 29, ['warning docker:c certificate.clientExpiring']],
  [20, 6, []],
  [20, 4, ['warning docker:c certificate.clientExpiring']],
  [90, -1, ['error docker:c certificate.clientExpired']],
  [90, -8, []],
  [7, 1, []],
  [7, -1, []],
])('a Docker client certificate for %i days, with %i days left', (days, left, expected) => {
  const expiresAtMs = NOW + left * DAY;
  const client = {
    id: 'c',
    name: 'traefik',
    ownerId: 'ada',
    tokenSha256: 'c',
    certificate: dockerListener,
    expiresAtMs,
  };
  const evaluateWith = (more: Objects) => {
    const objects = {
      cluster: [{ dockerListener }],
      ...dockerCa({ certificatePem: '' }),
      apiToken: [client],
      ...more,
    };
    const { conditions, subjectOf } = conditionsOf(stateOf(objects, expiresAtMs - days * DAY), NOW);
    const sent = conditions.filter(({ kind }) => kind === 'certificate');
    expect(subjectOf('docker:c') !== undefined).toBe(sent.length > 0);
    return sent.map(({ key, severity, reason }) => `${severity} ${key} ${reason.code}`);
  };
  expect(evaluateWith({})).toEqual(expected);
  // These certificates cannot connect.
  expect(evaluateWith({ user: [{ id: 'ada', name: 'ada', disabled: true }] })).toEqual([]);
  expect(evaluateWith({ cluster: [{ dockerListener: { ...dockerListener, caSha256: 'new' } }] })).toEqual([]);
  expect(evaluateWith({ cluster: [] })).toEqual([]);
});

test('every alert about a CA keeps its subject after the repair, so that it resolves', () => {
  const { conditions } = evaluate({
    ...dockerCa(CA),
    nodes: [node('w1')],
    cluster: [{ ca: CA, caRotation: { stepId: 's' }, dockerListener }],
    nowMs: CA_EXPIRY_MS - DAY,
  });
  const { subjectOf } = evaluate({ ...dockerCa({ certificatePem: '' }), cluster: [{ dockerListener }] });
  expect(conditions.map(({ key }) => subjectOf(key)?.name)).toEqual(['CA', 'Docker API CA', 'CA rotation']);
});

test('a disconnected node is a warning, which becomes an error when the node is down', () => {
  const nodes = (state: 'disconnected' | 'down') => [node('w1', { status: { state, addr: '' } })];
  expect(alerts({ nodes: nodes('disconnected') })).toEqual(['warning node:w1 node.disconnected']);
  expect(alerts({ nodes: nodes('down') })).toEqual(['error node:w1 node.down']);
});

test('held nodes raise one alert, and do not count as recovered', () => {
  const nodes = ['a', 'b', 'c'].map((id) => node(id, { status: { state: 'down', addr: '', isHeld: true } }));
  expect(alerts({ nodes })).toEqual(['error failover cluster.failoverHeld']);
  expect(evaluate({ nodes }).indeterminate).toContain('node:a');
  expect(evaluate({}).subjectOf('failover')).toMatchObject({ kind: 'node', metric: 'failover' });
});

test('usage is not reported as normal after its alert is turned off or its limit is removed', () => {
  const cluster = [{ alertThresholds: { ...DEFAULT_ALERT_THRESHOLDS, cpuPercent: 0 } }];
  const { subjectOf } = evaluate({ cluster, nodes: [node('w1')], services: [service('web', 1)] });
  expect(['memory:w1', 'cpu:w1', 'serviceMemory:web'].map((key) => subjectOf(key)?.name)).toEqual([
    'w1',
    undefined,
    undefined,
  ]);
});

/** Returns a cluster in which the alerts with these keys have fired. */
function withOpen(keys: readonly string[], more: object = {}): object[] {
  const things = Object.fromEntries(keys.map((key) => [key, { atMs: 1, severity: 'warning' }]));
  return [{ notified: { things, sentMs: [] }, ...more }];
}

const unpublished = service('web', 1);
const ports = [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' } as const];
const downNode = { nodes: [node('w1', { status: { state: 'down', addr: '' } })] };

test.each<[string, string, Given, object?]>([
  ['certificate:w1', 'its node is down', downNode],
  ['node:w1:encryption.unavailable', 'its node is down', downNode],
  ['manager:w1', 'its node is demoted, and still down', downNode],
  ['backup:overdue', 'a recovery suspends the schedule', backups(), { recovery: { sinceMs: 1 } }],
  ['backup:missing', 'the first backup fails', backups({ error: 'no space' })],
  [
    'service:web:service.unpublished',
    'the service goes down too',
    { services: [{ ...unpublished, spec: { ...unpublished.spec, endpoint: { ports } } }] },
  ],
  [
    'domain:app.test:domain.noTasks',
    'the service is scaled up from zero, and fails',
    { services: [withDomain('web', 'shop', 'app.test', 1)] },
  ],
])('%s does not resolve when %s', (key, _title, given, more) => {
  const { conditions, indeterminate } = evaluate({ ...given, cluster: withOpen([key], more) });
  expect(conditions.map((each) => each.key)).not.toContain(key);
  expect(indeterminate).toContain(key);
});

test('the alerts of a node that is ready, and of a backup that has completed, can resolve', () => {
  const keys = ['certificate:w1', 'manager:w1', 'backup:overdue', 'backup:missing'];
  const { indeterminate } = evaluate({
    ...backups({ rev: 1 }),
    nodes: [node('w1'), node('w11', { status: { state: 'down', addr: '' } })],
    cluster: withOpen(keys),
  });
  expect(keys.filter((key) => indeterminate.has(key))).toEqual([]);
});

test('after a change of leader, only a delivery resolves the alert about a channel', () => {
  const key = 'channel:team:channel.failing';
  const notificationChannels = [{ name: 'team' }, { name: 'mail' }];
  const tx = stateOf({ cluster: withOpen([key], { notificationChannels }) }, NOW);
  expect(conditionsOf(tx, NOW, { deliveryOf: () => ({}) }).indeterminate).toContain(key);
  expect(conditionsOf(tx, NOW, { deliveryOf: () => ({ sentAtMs: NOW }) }).indeterminate).not.toContain(key);
});

function withDomain(id: string, stack: string, domain: string, replicas = 0): Service {
  const found = service(id, replicas);
  const labels = { 'com.docker.stack.namespace': stack, 'skep.domain': domain };
  return { ...found, spec: { ...found.spec, labels } };
}

test('an alert about a domain has the stack of its route, also if stacks share the host', () => {
  const services = [withDomain('a', 'blog', 'app.test'), withDomain('b', 'shop', 'app.test/shop')];
  const loser = withDomain('c', 'copy', 'app.test');
  const { conditions, subjectOf } = evaluate({ services: [...services, loser] });
  expect(conditions.find(({ key }) => key === 'domain:app.test:domain.conflict')?.stack).toBe('copy');
  const stackOf = (domain: string) => subjectOf(`domain:${domain}:domain.failing`)?.stack;
  expect(['app.test', 'app.test/shop', 'app.test/removed'].map(stackOf)).toEqual(['blog', 'shop', undefined]);
});

test('a silence applies at once, although the report is older', () => {
  const reason = { code: 'cluster.heartbeat', params: {} };
  const finding = { key: 'k', check: 'c', subject: CLUSTER, severity: 'error', reason, sinceMs: 0 } as const;
  const report = {
    findings: [finding],
    pending: [],
    checks: [],
    incomplete: new Set<string>(),
    unsettled: new Set<string>(),
    isFrozen: false,
    rev: 1,
  };
  const silence = {
    id: 's',
    match: {},
    reason: 'move',
    createdBy: 'ada',
    createdAtMs: 1,
    expiresAtMs: 60_000,
  };
  const tx = stateOf({ cluster: [{ silences: [silence] }] }, 1);
  expect(evaluateConditions(tx, report, [], 1).conditions).toMatchObject([{ key: 'k', isSilenced: true }]);
});
