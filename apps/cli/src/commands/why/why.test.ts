import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { routesOf, type Node, type Service, type Task } from '@skep/model';

import { terminalReader } from '../../terminal/locale.ts';

const { connect } = vi.hoisted(() => ({ connect: vi.fn() }));
vi.mock('../../connection/connection.ts', () => ({ connect, resolveTarget: () => ({}) }));

const { createProgram } = await import('../../program.ts');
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
const explained = {
  name: 'db.1',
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

const peer = (id: string, status: Partial<Node['status']> = {}): Node => ({
  ...node,
  id,
  status: { state: 'ready', addr: '10.0.0.2', isDataPathProbed: true, ...status },
});
const running: Task = {
  ...failed,
  status: { state: 'running', atMs: 1, message: 'started' },
  networks: [{ networkId: 'front', addresses: ['10.0.1.2/24'] }],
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

const unissued = {
  ...meta,
  id: 'certificate',
  name: 'app.example.com',
  source: 'acme',
  hosts: ['app.example.com'],
  usedBy: ['app.example.com'],
  state: 'failed',
  failure: {
    code: 'certificate.portClosed',
    message: '',
    atMs: 1,
    params: { addresses: '192.0.2.1', port: '80', nodes: '10.0.0.1' },
  },
};

let labels = {};
let stack: object | undefined;
let domains: object[] = [];
let nodes = [node];
let webTask = failed;
let hasQuorum = true;
let printed = '';
/** Older managers lack the explain endpoint and return 404. */
let canExplain = true;
let requestedLanguage: string | undefined;

beforeEach(() => {
  printed = '';
  stack = undefined;
  canExplain = true;
  [labels, domains] = [{}, []];
  [nodes, webTask, hasQuorum] = [[node], failed, true];
  vi.stubEnv('LC_ALL', 'C');
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    printed += String(text);
    return true;
  });
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** Responds as a manager with one service, one task and one node. */
function respond(path: string): unknown {
  const page = (items: readonly unknown[]) => ({ items, rev: 1 });
  switch (path.slice(API_PREFIX.length).replace(/\?.*/, '')) {
    case '/nodes':
      return page(nodes);
    case '/cluster/raft':
      return { ...raft, hasQuorum };
    case '/nodes/node-1':
      return nodes[0];
    case '/services/web':
      return { ...service, spec: { ...service.spec, labels }, tasks: { running: 0, desired: 1 } };
    case '/services':
      return page(path.includes('stack=shop') ? [respond(`${API_PREFIX}/services/web`)] : []);
    case '/stacks/shop':
      return stack;
    case '/domains':
      return page(domains);
    case '/certificates':
      return page([unissued]);
    case '/tasks':
      return page(path.includes('service=') ? [webTask] : [webTask, waiting]);
    case '/tasks/task-db-1/explain':
      return canExplain ? explained : undefined;
    case '/logs':
      return {
        tasks: [{ id: failed.id, service: 'web', slot: 1, nodeId: 'node-1', node: 'node-1' }],
        lines: [{ tsNs: '1000000', taskId: failed.id, stream: 'stdout', text: 'loading the cat' }],
      };
    default:
      return undefined;
  }
}

async function swarm(...args: string[]): Promise<string> {
  connect.mockReturnValue({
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
  test.each(['web', 'app.example.com'])('reports a missing certificate for %s', async (name) => {
    [webTask, labels] = [running, { 'skep.domain': 'app.example.com/shop' }];
    const text = await swarm('why', name);
    expect(text).toContain(
      `${name}: app.example.com has no certificate. app.example.com resolves to 192.0.2.1, where port 80 is closed`,
    );
    expect(text).toContain('swarm certificate renew app.example.com');
  });

  test.each(['web', 'plain.test', 'plain.test/shop'])('reports a wrong port for %s', async (name) => {
    [webTask, labels] = [running, { 'skep.domain': 'plain.test/shop', 'skep.domain.certificate': 'none' }];
    const [domain, [route]] = ['plain.test/shop', routesOf({ labels })];
    const problem = { code: 'domain.refused', params: { domain, service: 'web', port: '80' }, message: '' };
    domains = [
      { domain, host: 'plain.test', path: '/shop', routeId: 'web', route, targets: 1, problems: [problem] },
    ];
    const text = await swarm('why', name);
    expect(text).toContain('the tasks of web accept no connections on port 80');
    expect(text).toContain('swarm service update --domain-opt-add port=PORT web');
  });

  test('ignores the certificates of other services', async () => {
    labels = { 'skep.domain': 'other.example.com' };
    expect(await swarm('why', 'web')).not.toContain('certificate');
  });

  test('reports the failure of a service with its age, remedy and last log lines', async () => {
    const text = await swarm('why', 'web');
    expect(text).toContain(
      'web: Down, 0 of 1 running. Out of memory: the container exceeded its limit of 64 MiB.',
    );
    expect(text).toMatch(/Since +\d\d:\d\d \(3m/);
    expect(text).toMatch(/Exit code +137, killed/);
    expect(text).toMatch(/\n +swarm service update --limit-memory BYTES web\n/);
    expect(text).toContain('loading the cat');
  });
  test('prints French in a French locale', async () => {
    vi.stubEnv('LC_ALL', 'fr_FR.UTF-8');
    expect(await swarm('why', 'web.1')).toMatch(/^web\.1\u202F: Mémoire insuffisante/);
    expect(await swarm('why', 'node-1')).toContain('node-1\u202F: Aucun problème détecté.');
  });
  test('reports a healthy node', async () => {
    expect(await swarm('why', 'node-1')).toBe('node-1: No issues found.\n');
  });
  test.each(['node-1', 'web', 'web.1'])('reports a data path failure that affects %s', async (name) => {
    const params = { peers: 'h1 (10.0.0.1)', peerIds: 'node-1', address: '10.0.0.2', port: '4789' };
    const conditions = [{ kind: 'dataPathBlocked', params, sinceMs: 1 }];
    [nodes, webTask] = [[peer('node-1'), peer('node-2', { conditions })], running];
    expect(await swarm('why', name)).toContain('node-2 (10.0.0.2) receives no overlay traffic from h1');
  });
  test.each(['node-1', 'web'])('reports an unprobed data path of %s as not checked', async (name) => {
    [nodes, webTask] = [[node, peer('node-2'), peer('node-3')], running];
    expect(await swarm('why', name)).toMatch(/No failure found\.\n {2}Not checked: .* of node-1 /);
  });
  test('does not report healthy without a quorum', async () => {
    hasQuorum = false;
    expect(await swarm('why', 'node-1')).toContain('Not checked: the managers have no quorum');
  });
  test('does not report a starting task as healthy', async () => {
    webTask = { ...running, status: { state: 'starting', atMs: Date.now(), message: '' } };
    expect(await swarm('why', 'web.1')).toContain('(state: starting)');
    expect(await swarm('why', 'web')).toContain('web: Down, 0 of 1 running.');
  });
  test('prints the report as JSON', async () => {
    expect(JSON.parse(await swarm('why', '--format', 'json', 'web.1'))).toMatchObject({
      name: 'web.1',
      exitCode: 137,
      why: { code: 'run.oom', command: 'swarm service update --limit-memory BYTES web' },
    });
  });
  test('shows the per-node reasons and a suggested fix for a pending task', async () => {
    vi.stubEnv('LC_ALL', 'fr_FR.UTF-8');
    await swarm('why', 'db.1');
    expect(requestedLanguage).toBe('fr');
    vi.stubEnv('LC_ALL', 'C');
    printed = '';
    const text = await swarm('why', 'db.1');
    expect(text).toMatch(/^db\.1: No node satisfies the constraint node\.labels\.disk==ssd\./);
    expect(text).toMatch(
      /\n +Suggested fix +swarm service update --constraint-rm 'node.labels.disk==ssd' db\n/,
    );
    expect(text).toMatch(
      /Reasons by node\n +h2, h3, h4, h5 and 1 more {2}Does not match node.labels.disk==ssd.\n +h1 +Is drained. Does/,
    );
  });
  test('prints only the headline when the manager is older', async () => {
    canExplain = false;
    const text = await swarm('why', 'db.1');
    expect(text).toMatch(/^db\.1: No node satisfies/);
    expect(text).not.toContain('Reasons by node');
  });
  test('names the object that was not found', async () => {
    await expect(swarm('why', 'nobody')).rejects.toThrow(/no service, stack, task or node named "nobody"/);
  });
});

describe('swarm service ps', () => {
  test('prints the headline, or the raw engine error with --no-trunc or a template', async () => {
    expect(await swarm('service', 'ps', 'web')).toContain('Out of memory: the container exceeded');
    printed = '';
    const untruncated = await swarm('service', 'ps', '--no-trunc', 'web');
    expect(untruncated).toContain('task: non-zero exit (137): out of memory');
    expect(untruncated).not.toContain('the container exceeded');
    printed = '';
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

describe('swarm why STACK', () => {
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
  const deployment = {
    ...meta,
    id: 'd2',
    kind: 'stack',
    name: 'shop',
    sequence: 2,
    trigger: 'manual',
    by: 'ada',
    via: 'cli',
    counts: {},
    phases: [],
    serviceIds: [],
    isTracked: true,
  };

  test('explains each failing service, also in a stack that exists only as labels', async () => {
    expect(await swarm('why', 'shop')).toMatch(
      /^shop: Issues in 1 of 1 services\..*\n\nweb: Down.*loading the cat/s,
    );
  });

  test.each([
    [{ rollbackError: 'port in use' }, /^shop: The automatic rollback was rejected: port in use/],
    [{}, /^shop: No issues found\.\n$/],
    [{ deployment: { ...deployment, state: 'inProgress' } }, /state: deploying/],
    [
      {
        deployment: { ...deployment, state: 'failed', failure: { service: 'web', message: 'web: no image' } },
      },
      /^shop: The last deployment failed: web: no image/,
    ],
    [
      {
        git: {
          address: 'x',
          commit: { id: 'a'.repeat(40), subject: '' },
          error: { code: 'x', message: 'no branch', sinceMs: 1 },
        },
      },
      /^shop: Git sync is failing: no branch/,
    ],
  ])('reports the state of a stack whose services are healthy (%#)', async (fields, expected) => {
    [webTask, nodes, stack] = [running, [peer('node-1')], { ...shop, ...fields }];
    expect(await swarm('why', 'shop')).toMatch(expected);
  });
});
