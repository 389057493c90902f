import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { API_PREFIX, createClient, type Client, type NodeUsage, type TaskUsage } from '@skep/contract';

import { loadUsage } from './top.ts';

const GIB = 2 ** 30;
const measured = { atMs: 1_700_000_000_000, intervalMs: 10_000 };

const NODES: readonly NodeUsage[] = [
  { id: 'n2', name: 'host-2', state: 'down', tasks: 0, memoryReservedBytes: 0, memoryTotalBytes: 0 },
  {
    id: 'n1',
    name: 'host-1',
    state: 'ready',
    tasks: 12,
    memoryReservedBytes: GIB,
    memoryTotalBytes: 4 * GIB,
    usage: {
      ...measured,
      cpus: 4,
      cpusUsed: 1,
      load1: 0.5,
      memoryBytes: 4 * GIB,
      memoryUsedBytes: 1.5 * GIB,
      receivedBytesPerSecond: 2048,
    },
  },
];

function task(name: string, usage?: Partial<NonNullable<TaskUsage['usage']>>): TaskUsage {
  const base = { id: name, name, serviceId: 's', serviceName: 'web', nodeId: 'n1', nodeName: 'host-1' };
  return usage === undefined ? base : { ...base, usage: { ...measured, ...usage } };
}

let paths: string[];
let printed: string;
let stderr: string;

beforeEach(() => {
  paths = [];
  printed = '';
  stderr = '';
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    printed += String(text);
    return true;
  });
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    stderr += String(text);
    return true;
  });
});

afterEach(() => {
  vi.restoreAllMocks();
});

function client(responses: Readonly<Record<string, readonly unknown[]>>): Client {
  return createClient((request) => {
    paths.push(request.path);
    const items = responses[request.path.replace(/\?.*/, '').slice(API_PREFIX.length)];
    const body =
      items === undefined
        ? {
            type: 'about:blank',
            status: 404,
            code: 'not_found',
            title: 'Not found',
            detail: 'no such address',
          }
        : { items, rev: 1 };
    return Promise.resolve({
      status: items === undefined ? 404 : 200,
      headers: {},
      body: JSON.stringify(body),
    });
  });
}

test('shows unknown node usage as a dash, not zero', async () => {
  const loaded = await loadUsage(client({ '/usage/nodes': NODES }), 'nodes', { names: [], sort: undefined });
  expect(loaded.table().split('\n')).toEqual([
    'NODE    STATE  TASKS  CPU     LOAD  MEMORY           DISK  RECEIVED  SENT  MEMORY RESERVED',
    'host-1  ready  12     25.0 %  0.50  1.5 GiB / 4 GiB  -     2 KiB/s   -     25 %',
    'host-2  down   0      -       -     -                -     -         -     0 %',
  ]);
});

test('sorts tasks by CPU or the given column, and filters them by name', async () => {
  const tasks = [
    task('web.1', { cpusUsed: 0.1, memoryUsedBytes: 300 }),
    task('web.10'),
    task('web.2', { cpusUsed: 1.5, memoryUsedBytes: 200 }),
  ];
  const order = async (sort?: string): Promise<string> => {
    const loaded = await loadUsage(client({ '/usage/tasks': tasks }), 'tasks', { names: ['web'], sort });
    printed = '';
    loaded.print({ quiet: true });
    return printed.trim().replaceAll('\n', ' ');
  };
  expect(await order()).toBe('web.2 web.1 web.10');
  expect(await order('memory')).toBe('web.1 web.2 web.10');
  expect(await order('task')).toBe('web.1 web.2 web.10');
  expect(paths[0]).toContain('name=web');
  await expect(order('colour')).rejects.toThrow('--sort "colour": use one of task, node, cpu, memory');
  await expect(loadUsage(client({}), 'web', { names: [], sort: undefined })).rejects.toThrow(
    'use nodes, services, tasks or routes',
  );
});

test('shows the traffic of the routes of a service or domain', async () => {
  const rates = { requestsPerSecond: 120.4, clientErrorsPerSecond: 0, serverErrorsPerSecond: 0.0033 };
  const usage = { atMs: 1, intervalMs: 1, ...rates, latencyP50Ms: 1.25, latencyP95Ms: 40, latencyP99Ms: 900 };
  const routes = [
    { id: 'a', domain: 'a.test' },
    { id: 'b', domain: 'b.test', service: { id: 'b', name: 'web' }, usage },
    { id: 'c', domain: 'c.test' },
  ];
  const loaded = await loadUsage(client({ '/usage/routes': routes }), 'routes', {
    names: ['web', 'a.test'],
    sort: 'p99',
  });
  expect(loaded.table().replace(/ +/g, ' ').split('\n')).toEqual([
    'DOMAIN SERVICE REQUESTS 4XX 5XX P50 P95 P99',
    'b.test web 120/s 0/s 0.0033/s 1.3 ms 40 ms 900 ms',
    'a.test - - - - - - -',
  ]);
});
