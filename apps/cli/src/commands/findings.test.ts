import type { FindingView } from '@skep/contract';
import type { Node, Service, Task } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { terminalReader } from '../terminal/locale.ts';

const { connect } = vi.hoisted(() => ({ connect: vi.fn() }));
vi.mock('../connection/connection.ts', () => ({
  connect,
  resolveTarget: () => ({}),
  selectedContext: () => undefined,
}));

const { createProgram } = await import('../program.ts');
const { createClient, API_PREFIX } = await import('@skep/contract');

const meta = { version: 1, createdAtMs: 1, updatedAtMs: 1 };
const service: Service = {
  ...meta,
  id: 'service-web',
  spec: { name: 'web', task: { container: { image: 'web:1' } }, mode: { type: 'replicated', replicas: 1 } },
  specVersion: 1,
};
const failed: Task = {
  ...meta,
  id: 'task-web-1',
  serviceId: service.id,
  serviceName: 'web',
  slot: 1,
  nodeId: 'node-1',
  spec: service.spec.task,
  specVersion: 1,
  status: {
    state: 'failed',
    atMs: Date.now() - 180_000,
    message: 'started',
    err: 'task: non-zero exit (137): out of memory',
    reason: { code: 'run.oom', params: { limit: '64 MiB' } },
    container: { containerId: 'c1', exitCode: 137, oomKilled: true },
  },
  desiredState: 'running',
  networks: [],
};
const node: Node = {
  ...meta,
  id: 'node-1',
  spec: { role: 'worker', availability: 'active' },
  status: { state: 'ready', addr: '10.0.0.1' },
};

/** A pending task whose constraint no node satisfies. */
const waiting: Task = {
  ...failed,
  id: 'task-db-1',
  serviceName: 'db',
  serviceId: 'service-db',
  nodeId: undefined,
  status: {
    state: 'pending',
    atMs: Date.now() - 60_000,
    message: '',
    err: 'no suitable node (scheduling constraints not satisfied on 6 nodes)',
    reason: { code: 'sched.constraint', params: { constraint: 'node.labels.disk==ssd' } },
  },
};
/** A healthy task on an overlay network. */
const running: Task = {
  ...failed,
  id: 'task-api-1',
  serviceName: 'api',
  serviceId: 'service-api',
  status: { state: 'running', atMs: 1, message: '' },
  networks: [{ networkId: 'n', addresses: ['10.0.1.2/24'] }],
};
const explained = {
  name: 'db.1',
  taskId: waiting.id,
  why: {
    code: 'sched.constraint',
    headline: 'No node satisfies the constraint node.labels.disk==ssd.',
    next: '',
  },
  chain: [],
  lines: [],
  placement: {
    nodes: [
      { id: 'node-1', name: 'h1', reasons: ['Is drained.', 'Does not match node.labels.disk==ssd.'] },
      ...['h2', 'h3', 'h4', 'h5', 'h6'].map((name) => ({
        id: name,
        name,
        reasons: ['Does not match node.labels.disk==ssd.'],
      })),
    ],
    change: "swarm service update --constraint-rm 'node.labels.disk==ssd' db",
  },
};

const down = {
  code: 'service.down',
  headline: 'Down.',
  sinceMs: Date.now() - 180_000,
  next: 'Raise it.',
  command: 'swarm fix web',
};
const WEB = { kind: 'service', id: service.id, name: 'web', stack: 'shop' };
const named = (kind: string, name: string, stack?: string) => ({ kind, id: name, name, stack });

function finding(subject: FindingView['subject'], change: Partial<FindingView> = {}): FindingView {
  const text = { code: 'broken', headline: 'It broke.', next: 'Fix it.' };
  return {
    id: subject.id,
    check: 'services',
    subject,
    affects: [],
    severity: 'error',
    sinceMs: 1,
    evidence: [],
    ...text,
    ...change,
  };
}

const shop = {
  ...meta,
  id: 'stack',
  name: 'shop',
  revision: 2,
  deployedBy: 'ada',
  hasSource: true,
  services: 1,
  tasks: { running: 1, desired: 1 },
};
const [route] = routesOf({ labels: { 'skep.domain': 'app.test/shop' } });
const domain = {
  domain: 'app.test/shop',
  host: 'app.test',
  path: '/shop',
  routeId: 'web',
  route,
  targets: 1,
  problems: [],
};

const raft = {
  nodeId: 'node-1',
  leaderId: 'node-1',
  isLeader: true,
  term: 1,
  commitIndex: 1,
  appliedIndex: 1,
  disk: 'ok',
  members: [],
  summary: '',
  advice: [],
};

let findings: FindingView[] = [];
let web: { why?: typeof down; state?: string } = {};
let host = {};
let backups: object[] = [];
let hasQuorum = true;
let printed = '';
let requestedLanguage: string | undefined;

beforeEach(() => {
  printed = '';
  backups = [];
  [findings, web, host, hasQuorum] = [[], {}, {}, true];
  vi.stubEnv('LC_ALL', 'C');
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    printed += String(text);
    return true;
  });
});

afterEach(() => {
  process.exitCode = undefined;
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const page = (items: readonly unknown[]) => ({ items, rev: 1 });

function findingsPage(query: URLSearchParams): unknown {
  const matches = ({ id, name, stack }: FindingView['subject']): boolean =>
    [null, id, name].includes(query.get('subject')) && [null, stack].includes(query.get('stack'));
  const items = findings.filter(({ subject, affects }) => [subject, ...affects].some(matches));
  const status = hasQuorum ? 'ok' : 'unknown';
  const checks = [
    { name: 'services', status, checked: 1 },
    { name: 'domains', status, checked: 0 },
    { name: 'backups', status, checked: backups.length },
  ];
  return { ...page(items), checks, isFrozen: !hasQuorum, isPartial: false, digest: '' };
}

/** Responds as a manager with one object of each kind. */
function respond(path: string): unknown {
  const { pathname, searchParams: query } = new URL(path.slice(API_PREFIX.length), 'http://manager');
  const view = { ...service, why: web.why, tasks: { running: 0, desired: 1 } };
  const responses: Record<string, unknown> = {
    '/findings': findingsPage(query),
    '/volume-placements': { ...page([]), isFailoverEnabled: false },
    '/certificates': page([]),
    '/cluster/notification-channels': { items: [] },
    '/nodes': page([node]),
    '/nodes/node-1': node,
    '/nodes/self': node,
    '/cluster/raft': { ...raft, hasQuorum },
    '/services': page([null, 'shop'].includes(query.get('stack')) ? [view] : []),
    '/services/web': view,
    '/services/service-web/explain': {
      ...web,
      name: 'web',
      chain: [],
      lines: [],
      taskId: failed.id,
      exit: { code: 137 },
    },
    '/stacks': page([shop]),
    '/cluster/backups': page(backups),
    '/domains': page([domain]),
    '/networks': page([{ ...meta, id: 'n', spec: { name: 'front' } }]),
    '/tasks': page(query.has('service') ? [failed] : [failed, running, { ...waiting, why: explained.why }]),
    '/tasks/task-web-1': failed,
    '/tasks/task-db-1/explain': explained,
    '/logs': {
      tasks: [{ id: failed.id, service: 'web', slot: 1, nodeId: 'node-1', node: 'node-1' }],
      lines: [{ tsNs: '1000000', taskId: failed.id, stream: 'stdout', text: 'loading the cat' }],
    },
  };
  return responses[pathname];
}

async function swarm(...args: string[]): Promise<string> {
  printed = '';
  connect.mockReturnValue({
    target: { kind: 'socket' },
    inProject: connect,
    local: () => Promise.resolve({ state: 'active', role: 'manager', ...host }),
    client: createClient(({ path, headers }) => {
      requestedLanguage = headers['accept-language'] ?? requestedLanguage;
      const body = respond(path);
      return Promise.resolve(
        body === undefined
          ? { status: 404, body: JSON.stringify({ status: 404, code: 'not_found', title: 'x', detail: 'x' }) }
          : { status: 200, body: JSON.stringify(body) },
      );
    }),
  });
  await createProgram()
    .exitOverride()
    .parseAsync(['node', 'swarm', ...args]);
  return printed;
}

describe('swarm why', () => {
  test.each([
    ['web', WEB],
    ['shop', named('stack', 'shop', 'shop')],
    ['node-1', named('node', 'node-1')],
    ['app.test', named('domain', 'app.test/shop')],
    ['front', named('network', 'front')],
    ['backup', named('backup', 'backup')],
  ])('shows the findings of %s, and no others', async (name, subject) => {
    const other = finding(named('volume', 'data'), { headline: 'No disk.' });
    findings = [other];
    expect(await swarm('why', name)).toBe(`${name}: No issues found.\n`);
    findings = [other, finding(subject)];
    expect(await swarm('why', name)).toMatch(/^\S+: It broke\.\n.*\n +Next step +Fix it\.\n$/);
    expect(await swarm('why', 'data')).toContain('data: No disk.');
    expect(await swarm('why', 'cluster')).toMatch(/No disk.*It broke/s);
  });
  test('reports the failure of a service once, with its age, remedy and last log lines', async () => {
    [web, findings] = [{ why: down }, [finding(WEB, down)]];
    expect(await swarm('why', 'web')).toMatch(
      /^web: Down.\n +Since +\d\d:\d\d \(3m.*137, killed.*swarm fix web\n.*loading the cat\n$/s,
    );
    expect(await swarm('why', 'shop')).toMatch(/^shop: Issues in 1 of 1 services\..*\n\nweb: Down.*cat\n$/s);
    expect(JSON.parse(await swarm('why', '--format', 'json', 'web'))).toEqual({
      name: 'web',
      why: down,
      task: failed.id,
      exitCode: 137,
      lines: ['loading the cat'],
      findings,
    });
  });
  test('prints French in a French locale', async () => {
    vi.stubEnv('LC_ALL', 'fr_FR.UTF-8');
    expect(await swarm('why', 'node-1')).toContain('node-1\u202F: Aucun problème détecté.');
  });
  test.each<[string, () => unknown]>([
    ['no quorum', () => (hasQuorum = false)],
    ['state: starting', () => (web = { state: 'starting' })],
    ['It broke', () => (findings = [finding(WEB, { severity: 'unknown' })])],
    ['It broke', () => (findings = [finding(named('cluster', 'cluster'), { code: 'check.failed' })])],
  ])('does not report healthy: %s', async (text, arrange) => {
    arrange();
    expect(await swarm('why', 'web')).toMatch(new RegExp(`^web: No failure found.*${text}`, 's'));
  });
  test('does not report a task as healthy if the data path of its node is not checked', async () => {
    findings = [finding(named('node', 'node-1'), { check: 'usage', headline: 'Busy.' })];
    expect(await swarm('why', 'api.1')).toBe('api.1: No issues found.\n');
    const unprobed = { check: 'data path', severity: 'unknown', headline: 'Not probed.' } as const;
    findings = [finding(named('cluster', 'cluster'), { ...unprobed, affects: [named('node', 'node-1')] })];
    expect(await swarm('why', 'api.1')).toBe('api.1: No failure found.\n  Not probed.\n');
  });
  test('shows the per-node reasons and a suggested fix for a pending task', async () => {
    vi.stubEnv('LC_ALL', 'fr_FR.UTF-8');
    await swarm('why', 'db.1');
    expect(requestedLanguage).toBe('fr');
    vi.stubEnv('LC_ALL', 'C');
    const text = await swarm('why', 'db.1');
    expect(text).toMatch(/^db\.1: No node satisfies the constraint node\.labels\.disk==ssd\./);
    expect(text).toMatch(
      /\n +Suggested fix +swarm service update --constraint-rm 'node.labels.disk==ssd' db\n/,
    );
    expect(text).toMatch(
      /Reasons by node\n +h2, h3, h4, h5 and 1 more {2}Does not match node.labels.disk==ssd.\n +h1 +Is drained. Does/,
    );
  });
  test('names the object that was not found', async () => {
    await expect(swarm('why', 'typo')).rejects.toThrow(/no service, .* named "typo"/);
  });
});

describe('swarm service ps', () => {
  test('prints the headline, or the raw engine error with --no-trunc or a template', async () => {
    expect(await swarm('service', 'ps', 'web')).toContain('Out of memory: the container exceeded');
    const untruncated = await swarm('service', 'ps', '--no-trunc', 'web');
    expect(untruncated).toContain('task: non-zero exit (137): out of memory');
    expect(untruncated).not.toContain('the container exceeded');
    expect(await swarm('service', 'ps', '--format', '{{.Error}}', 'web')).toBe(
      'task: non-zero exit (137): out of memory\n',
    );
  });
});

test('times older than a day include the date', () => {
  const nowMs = Date.UTC(2026, 0, 10, 12);
  const { time } = terminalReader(nowMs, { LANG: 'en_US.UTF-8' });
  expect(time(nowMs - 60_000)).toMatch(/^\d\d:\d\d$/);
  expect(time(nowMs - 3 * 86_400_000)).toMatch(/Jan \d, 2026/);
});

describe('swarm doctor', () => {
  const HOST = 'ok   this host: active, manager\n';

  test.each([
    ['info', 'ok   services: all 1 healthy\nhint', 0],
    // A service that still lacks tasks fails the command, as in 0.3.0.
    ['unknown', '??? ', 1],
    ['warning', 'BAD ', 1],
    ['error', 'BAD ', 1],
  ] as const)('marks a finding of severity %s', async (severity, marker, exitCode) => {
    findings = [finding(WEB, { severity })];
    expect(await swarm('doctor')).toBe(`${HOST}${marker} services: web: It broke.\n       Fix it.\n`);
    expect(JSON.parse(await swarm('doctor', '--format', 'json'))).toEqual(findings);
    expect(await swarm('doctor', '--format', '{{.subject.name}}')).toBe('web\n');
    expect(process.exitCode).toBe(exitCode);
  });
  test('does not fail for something else that it could not check', async () => {
    findings = [finding(named('domain', 'app.test'), { check: 'domains', severity: 'unknown' })];
    expect(await swarm('doctor')).toContain('???  domains: It broke.');
    expect(process.exitCode).toBe(0);
  });
  test('does not count an interrupted backup as the last one', async () => {
    const backup = { ...meta, id: 'b', name: 'b', destination: '/b', nodeId: 'node-1', rev: 1 };
    backups = [
      { ...backup, endedAtMs: Date.now(), isUnfinished: true, state: 'incomplete' },
      { ...backup, endedAtMs: Date.now() - 3 * 3_600_000, state: 'good' },
    ];
    expect(await swarm('doctor')).toMatch(/backups: last backup completed 3 ?h/);
  });
  test('passes no check on frozen data', async () => {
    hasQuorum = false;
    expect(await swarm('doctor')).toBe(
      `${HOST}???  services: not fully checked; see the state of the managers\n`,
    );
  });
  test('checks only the host on a worker', async () => {
    host = { role: 'worker', isConnected: false };
    expect(await swarm('doctor')).toMatch(
      /^BAD {2}this host: Not connected.*\n.*\n\?{3} {2}cluster: .*\n.*\n$/,
    );
  });
});

test.each([
  ['service', WEB],
  ['stack', named('stack', 'shop', 'shop')],
  ['stack', WEB],
  ['node', named('node', 'node-1')],
  ['domain', named('domain', 'app.test/shop')],
])('swarm %s ls shows the worst finding of %j', async (command, subject) => {
  findings = [finding(named('volume', subject.name)), finding(subject, { severity: 'info' })];
  expect(await swarm(command, 'ls')).not.toContain('NOTE');
  findings = [
    finding(named('volume', 'data'), { affects: [subject], headline: 'No disk.' }),
    finding(subject, { severity: 'warning' }),
  ];
  expect(await swarm(command, 'ls')).toMatch(/NOTE\n.* No disk\.\n$/);
  expect(await swarm(command, 'ls', '--format', '{{.Note}}')).toBe('No disk.\n');
});
