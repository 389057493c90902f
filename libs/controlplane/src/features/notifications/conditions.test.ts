import { expect, test } from 'vitest';

import type { Node, Service } from '@skep/model';
import { summarise } from '@skep/reasons';

import type { ClusterFacts } from './condition-types.ts';
import { evaluateConditions } from './conditions.ts';
import { EVENT_MAX_AGE_MS } from './one-time-events.ts';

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

interface Given extends Partial<Omit<ClusterFacts, 'services'>> {
  readonly services?: readonly Service[];
}

function evaluate({ services = [], nodes = [], ...more }: Given) {
  return evaluateConditions({
    nodes,
    services: services.map((each) => ({ service: each, summary: summarise(each, [], () => undefined, NOW) })),
    diskOf: () => ({ diskBytes: 100e9, diskFreeBytes: 50e9 }),
    caExpiryMs: NOW + 1000 * DAY,
    domainCertificates: [],
    backup: undefined,
    isRecovering: false,
    incidents: [],
    nowMs: NOW,
    ...more,
  });
}

const alerts = (given: Given): string[] =>
  evaluate(given).conditions.map(({ key, severity, finding }) => `${severity} ${key} ${finding.code}`);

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
  expect(alerts(web(status('paused', 'update paused by user:ada')))).toEqual([]);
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
    { kind: 'rollout', severity: 'error', holdMs: 0, finding: { code: 'service.blocked' } },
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

test('reports expiring certificates, full disks and failed backups', () => {
  const certificate = (leftDays: number) => ({
    certificate: {
      issuedAtMs: NOW - (90 - leftDays) * DAY,
      expiresAtMs: NOW + leftDays * DAY,
      fingerprint: '',
    },
  });
  const nodes = [node('w1', certificate(40)), node('w2', certificate(20))];
  expect(alerts({ nodes })).toEqual(['warning certificate:w2 cluster.certificate']);
  expect(alerts({ caExpiryMs: NOW + 29 * DAY })).toEqual(['warning certificate:root cluster.root']);
  expect(alerts({ caRotationPending: ['w1'] })).toEqual(['warning certificate:rotation cluster.caRotation']);
  const disk = (diskFreeBytes: number) => ({
    nodes: [node('w1')],
    diskOf: () => ({ diskBytes: 100, diskFreeBytes }),
  });
  expect(alerts(disk(10))).toEqual([]);
  expect(alerts(disk(9))).toEqual(['warning disk:w1 cluster.disk']);
  expect(alerts(disk(2))).toEqual(['error disk:w1 cluster.disk']);
  expect([...evaluate({ nodes: [node('w1')], diskOf: () => undefined }).indeterminate]).toEqual(['disk:w1']);
  expect(alerts({ backup: [] })).toEqual([]);
  const message = 'why';
  expect(alerts({ backup: [{ kind: 'incomplete', message }] })).toEqual(['warning backup cluster.backup']);
  expect(
    alerts({
      backup: [
        { kind: 'failed', message },
        { kind: 'damaged', message },
        { kind: 'overdue', stack: 'shop', message },
      ],
    }),
  ).toEqual([
    'error backup cluster.backup',
    'error backup:damaged cluster.backupDamaged',
    'error backup:overdue:stack:shop cluster.backup',
  ]);
});

test('during a recovery, the paused schedule is reported instead of the last backup', () => {
  const backup = [{ kind: 'failed', message: 'no space' }] as const;
  expect(evaluate({ backup, isRecovering: true }).conditions).toMatchObject([
    { severity: 'warning', finding: { code: 'cluster.recovery' }, holdMs: 3_600_000 },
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
  expect([...evaluate({ nodes: nodes('down') }).indeterminate]).toEqual(['node:w1:node.cloned', 'disk:w1']);
});

test('the certificate of a domain alerts if it is missing, is not renewed or has expired', () => {
  const failure = { code: 'certificate.noRecord' };
  const domainCertificates = [
    { id: 'valid', state: 'valid' },
    { id: 'new', state: 'pending' },
    { id: 'missing', state: 'failed', failure },
    { id: 'overdue', state: 'expiring', failure },
    { id: 'expired', state: 'expired' },
    { id: 'upload', state: 'expiring', source: 'uploaded' },
  ].map((each) => ({ name: `${each.id}.example.com`, source: 'acme', ...each }));
  expect(alerts({ domainCertificates })).toEqual([
    'error tls:missing certificate.missing',
    'warning tls:overdue certificate.renewal',
    'error tls:expired certificate.expired',
    'warning tls:upload certificate.uploadExpiring',
  ]);
  const { conditions, subjectOf } = evaluate({ domainCertificates });
  expect(conditions.map(({ holdMs }) => holdMs)).toEqual([900_000, 900_000, 0, 0]);
  expect([subjectOf('tls:valid')?.name, subjectOf('tls:removed')]).toEqual(['valid.example.com', undefined]);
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
    ownerName: 'ada',
    createdAtMs: expiresAtMs - days * DAY,
    expiresAtMs,
  };
  const facts = { dockerListener: { caExpiryMs: NOW + 31 * DAY, clients: [client] } };
  expect(alerts(facts)).toEqual(expected);
  expect(evaluate(facts).subjectOf('docker:c') !== undefined).toBe(expected.length > 0);
});

test('every alert about a CA has a subject, without which it would be sent again at each evaluation', () => {
  const { conditions, subjectOf } = evaluate({
    caExpiryMs: NOW + DAY,
    caRotationPending: ['w1'],
    dockerListener: { caExpiryMs: NOW + DAY, clients: [] },
  });
  expect(conditions.map(({ key }) => subjectOf(key)?.name)).toEqual(['CA rotation', 'CA', 'Docker API CA']);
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
