import { describe, expect, test } from 'vitest';

import { MEMORY_BYTES_MIN } from '@skep/model';

import type { NodeFacts } from './facts.ts';
import { groupByLacks, lacksOf, smallestChange, type NodeFit } from './fit.ts';
import { LANGUAGES } from './languages.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const CPU = 1e9;
const requirements = { service: 'web', nanoCpus: 2 * CPU, memoryBytes: GIB };

interface Host {
  readonly name?: string;
  readonly lacks?: NodeFit['lacks'];
  readonly memory?: number;
  readonly cpus?: number;
  readonly state?: 'ready' | 'down';
  readonly availability?: 'active' | 'drain' | 'pause';
}

function host({
  name = 'h1',
  lacks = [],
  memory = 64 * GIB,
  cpus = 64,
  state = 'ready',
  availability = 'active',
}: Host): NodeFit {
  const node: NodeFacts = {
    id: `id-${name}`,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { role: 'worker', availability, name },
    status: { state, addr: '10.0.0.1' },
  };
  return { node, lacks, freeMemoryBytes: memory, freeNanoCpus: cpus * CPU };
}

const drained = { code: 'sched.drained' };
const full = { code: 'sched.maxreplicas', params: { n: '2' } };
const memory = { code: 'sched.resources', params: { res: 'memory', need: '1 GiB', max: '?' } };
const cpu = { code: 'sched.resources', params: { res: 'CPU', need: '2', max: '?' } };
const gpu = { code: 'sched.resources', params: { res: 'gpu', need: '1', max: '0' } };
const unmet = (constraint: string) => ({ code: 'sched.constraint', params: { constraint } });
const reserve = (flags: string): string => `swarm service update ${flags} web`;

describe('smallestChange', () => {
  test.each<[what: string, hosts: readonly Host[], command: string | undefined]>([
    ['suggests nothing without nodes', [], undefined],
    ['suggests nothing if a node already fits', [{ lacks: [] }, { name: 'h2', lacks: [drained] }], undefined],
    ['activates a drained node', [{ lacks: [drained], availability: 'drain' }], 'swarm node activate h1'],
    ['suggests nothing for a node that is down', [{ lacks: [drained], state: 'down' }], undefined],
    ['suggests nothing for two unmet requirements', [{ lacks: [drained, memory], memory: MIB }], undefined],
    [
      'chooses the node with a single unmet requirement',
      [{ lacks: [drained, full] }, { name: 'h2', lacks: [full] }],
      'swarm service update --replicas-max-per-node 3 web',
    ],
    [
      'prefers activating a node to changing the service',
      [
        { name: 'h1', lacks: [memory], memory: 900 * MIB },
        { name: 'h2', lacks: [full] },
        { name: 'h3', lacks: [drained], availability: 'pause' },
      ],
      'swarm node activate h3',
    ],
    [
      'rounds memory down to whole mebibytes',
      [{ lacks: [memory], memory: 700 * MIB + 5 }],
      reserve('--reserve-memory 700m'),
    ],
    ['rounds CPUs down to hundredths', [{ lacks: [cpu], cpus: 1.239 }], reserve('--reserve-cpu 1.23')],
    [
      'lowers memory and CPU together',
      [{ lacks: [memory], memory: 512 * MIB, cpus: 0.5 }],
      reserve('--reserve-memory 512m --reserve-cpu 0.5'),
    ],
    [
      'chooses the smallest reduction',
      [
        { name: 'h1', lacks: [memory], memory: 100 * MIB },
        { name: 'h2', lacks: [memory], memory: 800 * MIB },
        { name: 'h3', lacks: [cpu], cpus: 0.1 },
      ],
      reserve('--reserve-memory 800m'),
    ],
    [
      'suggests nothing below the minimum reservation',
      [{ lacks: [memory], memory: MEMORY_BYTES_MIN - 1 }],
      undefined,
    ],
    [
      'suggests the minimum reservation',
      [{ lacks: [memory], memory: MEMORY_BYTES_MIN }],
      reserve('--reserve-memory 4m'),
    ],
    ['suggests nothing for a node without free CPU', [{ lacks: [cpu], cpus: 0 }], undefined],
    ['suggests nothing for an overcommitted node', [{ lacks: [memory], memory: -GIB }], undefined],
    ['never lowers a GPU reservation', [{ lacks: [gpu], memory: 512 * MIB }], undefined],
    [
      'removes a constraint',
      [{ lacks: [unmet('node.labels.disk == ssd')] }],
      reserve("--constraint-rm 'node.labels.disk == ssd'"),
    ],
    ['never removes two constraints', [{ lacks: [unmet('node.labels.a==1, node.labels.b==2')] }], undefined],
    ['never removes the host IP of a port', [{ lacks: [unmet('address 10.0.0.9')] }], undefined],
    [
      'never suggests a constraint with shell metacharacters',
      [{ lacks: [unmet("node.labels.a=='$(reboot)")] }],
      undefined,
    ],
    ['suggests nothing for an unsupported platform', [{ lacks: [{ code: 'sched.platform' }] }], undefined],
  ])('%s', (_name, hosts, command) => {
    expect(smallestChange(hosts.map(host), requirements)).toBe(command);
  });
});

describe('lacksOf', () => {
  const messagesOf = (fit: Host, language: 'en' | 'fr' = 'en'): string[] =>
    lacksOf(host(fit), { texts: LANGUAGES[language], time: String });

  test('returns one message per unmet requirement', () => {
    const lacks = [memory, unmet('node.role==manager')];
    expect(messagesOf({ lacks })).toEqual([
      'Not enough memory: 1 GiB required, ? available.',
      'Does not satisfy node.role==manager.',
    ]);
    expect(messagesOf({ lacks }, 'fr')[0]).toMatch(/^Pas assez de mémoire/);
  });
  test('distinguishes drained, paused and down nodes', () => {
    expect(messagesOf({ lacks: [drained], availability: 'drain' })[0]).toBe('Drained.');
    expect(messagesOf({ lacks: [drained], availability: 'pause' })[0]).toBe('Paused.');
    expect(messagesOf({ lacks: [drained], state: 'down' })[0]).toBe('Down.');
  });
  test('falls back to a generic message for an unknown reason code', () => {
    expect(messagesOf({ lacks: [{ code: 'sched.moon' }] })[0]).not.toBe('');
  });
});

describe('groupByLacks', () => {
  test('groups nodes with the same reasons, fewest reasons first', () => {
    const far = { name: 'h1', lacks: ['Drained.', 'Does not satisfy a==b.'] };
    const near = ['h4', 'h3'].map((name) => ({ name, lacks: ['Does not satisfy a==b.'] }));
    const single = { name: 'h2', lacks: ['Drained.'] };
    expect(groupByLacks([far, single, ...near])).toEqual([
      { nodes: ['h3', 'h4'], lacks: ['Does not satisfy a==b.'] },
      { nodes: ['h2'], lacks: ['Drained.'] },
      { nodes: ['h1'], lacks: far.lacks },
    ]);
  });
  test('returns nothing if any node fits', () => {
    expect(
      groupByLacks([
        { name: 'h1', lacks: ['Drained.'] },
        { name: 'h2', lacks: [] },
      ]),
    ).toEqual([]);
  });
});

test('smallestChange never removes a constraint of a task with local data', () => {
  const hosts = [host({ lacks: [unmet('node.hostname == h3')] })];
  expect(smallestChange(hosts, requirements)).toContain('--constraint-rm');
  expect(smallestChange(hosts, { ...requirements, hasLocalData: true })).toBeUndefined();
});
