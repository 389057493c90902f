import { beforeEach, describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { addHost, type AddPlan } from './add-host.ts';
import { INSTALL, JOIN, LEAVE, INSPECT, START, UNINSTALL } from './host-scripts.ts';
import { removeHost, type RemovePlan } from './remove-host.ts';
import type { RemoteHost } from './ssh.ts';

const NAMES = new Map([
  [INSPECT, 'inspect'],
  [INSTALL, 'install'],
  [START, 'start'],
  [JOIN, 'join'],
  [LEAVE, 'leave'],
  [UNINSTALL, 'uninstall'],
]);

interface FakeNode {
  id: string;
  spec: { role: string; availability: string };
  status: { state: string; addr: string };
  description: { hostname: string };
  manager?: { reachability: string };
}

/** The operations on the host and the cluster, in order. */
let log: string[];
let nodes: Map<string, FakeNode>;
/** Extra lines in the output of the inspect script. */
let extraFacts: string[];
let failingStep: string | undefined;

const aNode = (id: string, role = 'worker'): FakeNode => ({
  id,
  spec: { role, availability: 'active' },
  status: { state: 'ready', addr: '10.0.0.2' },
  description: { hostname: `host-${id}` },
  ...(role === 'manager' ? { manager: { reachability: 'reachable' } } : {}),
});

beforeEach(() => {
  log = [];
  nodes = new Map([['m1', aNode('m1', 'manager')]]);
  extraFacts = [];
  failingStep = undefined;
});

const host: RemoteHost = {
  name: 'ssh://h2',
  run: (script, { variables = {} } = {}) => {
    const name = NAMES.get(script) ?? 'other';
    log.push(name);
    if (failingStep === name) {
      return Promise.reject(new SwarmError('failed_precondition', 'no luck'));
    }
    if (name === 'join') {
      expect(JSON.parse(variables['request'] ?? '')).toEqual({ remoteAddrs: ['10.0.0.1:2377'], token: 'T' });
      nodes.set('n2', aNode('n2'));
      return Promise.resolve('Welcome!\n{"nodeId":"n2"}\n');
    }
    const defaults = [`clock=${String(Date.now() / 1000)}`, 'systemd=yes', 'overlay=yes', 'data=9000000'];
    return Promise.resolve([...defaults, 'skep=1.0.0', 'reaches=10.0.0.1:2377', ...extraFacts].join('\n'));
  },
  close: () => log.push('close'),
};

type Call = (operation: string, input: { params?: { node: string }; body?: unknown }) => Promise<unknown>;

const call: Call = async (operation, { params, body }) => {
  await Promise.resolve();
  const node = nodes.get(params?.node === 'self' ? 'm1' : (params?.node ?? ''));
  if (params !== undefined && node === undefined) {
    throw new SwarmError('not_found', 'no such node');
  }
  if (!['getNode', 'getRaft', 'listTasks', 'listNodes'].includes(operation)) {
    log.push(`${operation} ${JSON.stringify(body ?? '')}`.replace(' ""', ''));
  }
  switch (operation) {
    case 'getNode':
      return node;
    case 'getRaft':
      return { members: [{ nodeId: 'm1', role: 'voter', isLeader: true, reachability: 'reachable' }] };
    case 'removeNode':
      nodes.delete(node?.id ?? '');
      return undefined;
    default:
      return { items: [] };
  }
};

const connection = { client: { call } } as unknown as Connection;

describe('adding', () => {
  const plan = (): AddPlan => ({
    connection,
    managers: ['10.0.0.1:2377'],
    nodeIds: new Set(nodes.keys()),
    token: 'T',
    role: 'worker',
    labels: { zone: 'east' },
    availability: undefined,
    advertiseAddr: undefined,
    start: undefined,
    source: undefined,
    serialize: (work) => work(),
    report: () => undefined,
  });

  test('joins a host that has Skep, and sets its labels', async () => {
    expect(await addHost(host, plan())).toMatchObject({ id: 'n2' });
    expect(log).toEqual(['inspect', 'start', 'join', 'patchNode {"labels":{"zone":"east"}}']);
  });

  test('skips the steps that an earlier attempt completed', async () => {
    nodes.set('n2', aNode('n2'));
    extraFacts = ['info={"state":"active","nodeId":"n2"}'];
    expect(await addHost(host, plan())).toMatchObject({ id: 'n2' });
    expect(log).toEqual(['inspect', 'start', 'patchNode {"labels":{"zone":"east"}}']);
  });

  test.each([
    ['inspect', /^checking the host failed: no luck\n\(the host was not changed; run the same command again/],
    ['start', /^starting swarmd failed.*\n\(Skep is installed, but the host has not joined/],
    ['join', /^joining failed/],
  ])('a failure in step %s reports the state of the host', async (step, message) => {
    failingStep = step;
    await expect(addHost(host, plan())).rejects.toThrow(message);
  });

  test('reports all unmet requirements and leaves the host unchanged', async () => {
    extraFacts = ['docker=active', 'info={"state":"active","nodeId":"theirs"}'];
    await expect(addHost(host, plan())).rejects.toThrow(
      / {2}- the host is node theirs.*\n {2}- Docker Swarm is active/,
    );
    expect(log).toEqual(['inspect']);
  });
});

describe('removing', () => {
  const plan: RemovePlan = {
    connection,
    connect: () => Promise.resolve(host),
    isPurge: true,
    isForced: false,
    report: () => undefined,
  };
  const address = { host: 'h2' };

  beforeEach(() => {
    nodes.set('n2', aNode('n2'));
    extraFacts = ['info={"state":"active","nodeId":"n2"}'];
  });

  const ALL_STEPS = [
    'inspect',
    'patchNode {"availability":"drain"}',
    'leave',
    'removeNode',
    'uninstall',
    'close',
  ];

  test.each([{ node: 'n2' }, { address }, { node: 'n2', address }])(
    'removes %o with the steps in order',
    async (target) => {
      await removeHost(target, plan);
      expect(log).toEqual(ALL_STEPS);
      expect(nodes.has('n2')).toBe(false);
    },
  );

  test('uninstalls a host whose node is already removed', async () => {
    nodes.delete('n2');
    extraFacts = ['info={"state":"inactive"}'];
    await expect(removeHost({ node: 'n2' }, plan)).rejects.toThrow(/ssh:\/\/user@host/);
    await removeHost({ node: 'n2', address }, plan);
    expect(log).toEqual(['inspect', 'uninstall', 'close']);
  });

  test.each([
    ['another node', 'n3', /is node host-n3, not n2; nothing was changed/],
    ['another swarm', 'theirs', /node theirs of another cluster; nothing was changed/],
  ])('does not change a host that belongs to %s', async (_name, id, message) => {
    nodes.set('n3', aNode('n3'));
    extraFacts = [`info={"state":"active","nodeId":"${id}"}`];
    await expect(removeHost({ node: 'n2', address }, plan)).rejects.toThrow(message);
    expect(log).toEqual(['inspect', 'close']);
  });

  test('does not remove the last manager', async () => {
    extraFacts = ['info={"state":"active","nodeId":"m1"}'];
    await expect(removeHost({ node: 'm1' }, plan)).rejects.toThrow(/only manager/);
    expect(log).toEqual(['inspect', 'close']);
  });

  test('prints the manual steps when SSH is unreachable', async () => {
    const connect = (): Promise<never> => Promise.reject(new SwarmError('unavailable', 'No route to host'));
    await expect(removeHost({ node: 'n2' }, { ...plan, connect })).rejects.toThrow(
      /host-n2 was removed from the cluster, but ssh:\/\/10\.0\.0\.2 is not reachable over SSH: No route to host\n.*\n.*swarm leave --force\n.*apt-get purge skep/,
    );
    expect(log).toEqual(['patchNode {"availability":"drain"}', 'removeNode']);
  });
});
