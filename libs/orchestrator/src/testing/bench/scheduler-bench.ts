import { benchOptions, type BenchFigure } from '@skep/kernel/testing';
import type { GenericResource, Node, Service, ServiceSpec } from '@skep/model';

import { demandOf } from '../../placement/scheduler/demand.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { scheduleGroup } from '../../placement/scheduler/schedule.ts';
import { TestStore, aSpec } from '../test-store.ts';

/**
 * Measures placements per second of CPU time on many nodes. The baseline has services with reservations, a constraint
 * and a preference. The other rows, each with a fifth of the tasks, have more demanding or smaller services.
 */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly nodes: number;
  readonly tasks: number;
  readonly replicas: number;
};
const { nodes: NODES, tasks: TASKS, replicas: GROUP } = flags;

const GPUS: GenericResource[] = Array.from({ length: 64 }, (_, index) => ({
  kind: 'gpu',
  value: `gpu${String(index)}`,
}));

function nodeOf(index: number): Node {
  const id = `n${String(index)}`;
  return {
    id,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: {
      role: 'worker',
      availability: 'active',
      labels: { zone: `z${String(index % 3)}`, rack: `r${String(index % 97)}`, disk: 'ssd' },
    },
    description: {
      hostname: id,
      platform: { os: 'linux', architecture: 'x86_64' },
      resources: { nanoCpus: 64e9, memoryBytes: 2 ** 38, generic: GPUS },
      engine: { version: '1', plugins: [{ type: 'Volume', name: 'nfs' }] },
    },
    status: { state: 'ready', addr: '10.0.0.1' },
  };
}

type Requirements = Partial<Pick<ServiceSpec, 'endpoint'>> & { readonly task?: Partial<ServiceSpec['task']> };

const RESERVED = { nanoCpus: 1e7, memoryBytes: 2 ** 20 };
const BASELINE: Requirements = {
  task: {
    resources: { reservations: RESERVED },
    placement: { constraints: ['node.labels.disk==ssd'], preferences: [{ spread: 'node.labels.zone' }] },
  },
};

interface Row {
  readonly services: string;
  readonly groupSize: number;
  /** Returns the requirements of the service with this index. */
  readonly requirements: (index: number) => Requirements;
}

const ROWS: readonly Row[] = [
  {
    services: 'constraints',
    groupSize: GROUP,
    requirements: (index) => ({
      task: {
        placement: {
          constraints: [
            `node.labels.zone!=z${String(index % 3)}`,
            'node.platform.os==linux',
            'node.role==worker',
            `node.hostname!=n${String(index)}`,
          ],
        },
      },
    }),
  },
  {
    services: 'two spread preferences',
    groupSize: GROUP,
    requirements: () => ({
      task: { placement: { preferences: [{ spread: 'node.labels.zone' }, { spread: 'node.labels.rack' }] } },
    }),
  },
  {
    services: 'reserved devices',
    groupSize: GROUP,
    requirements: () => ({
      task: { resources: { reservations: { ...RESERVED, generic: [{ kind: 'gpu', value: 1 }] } } },
    }),
  },
  {
    services: 'host ports',
    groupSize: GROUP,
    requirements: (index) => ({
      endpoint: {
        ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 10_000 + index, publishMode: 'host' }],
      },
    }),
  },
  {
    services: 'volumes of a driver',
    groupSize: GROUP,
    requirements: () => ({
      task: {
        container: {
          image: 'sample',
          mounts: [{ type: 'volume', source: 'data', target: '/data', volume: { driver: { name: 'nfs' } } }],
        },
      },
    }),
  },
  { services: 'many small ones', groupSize: Math.max(1, GROUP / 10), requirements: () => BASELINE },
];

/** Places `tasks` tasks on empty nodes. */
function measure(tasks: number, { groupSize, requirements }: Omit<Row, 'services'>) {
  const nodes = new NodeSet();
  for (let index = 0; index < NODES; index += 1) {
    const node = nodeOf(index);
    nodes.syncNode(node.id, node);
  }
  const { view } = new TestStore();
  const start = process.cpuUsage();
  let placed = 0;
  for (let group = 0; group * groupSize < tasks; group += 1) {
    const { task, ...rest } = requirements(group);
    const spec = aSpec(`s${String(group)}`, { ...rest, task: { container: { image: 'sample' }, ...task } });
    const service = { id: spec.name, spec } as Service;
    const demand = demandOf(view, service, { spec: spec.task });
    const ids = Array.from({ length: groupSize }, (_value, index) => `t${String(group)}.${String(index)}`);
    placed += scheduleGroup(nodes, demand, ids, 0).placed.length;
  }
  const { user, system } = process.cpuUsage(start);
  return {
    placed,
    groupSize,
    placementsPerSecond: Math.round(placed / ((user + system) / 1e6)),
    heapMiB: Math.round(process.memoryUsage().heapUsed / 2 ** 20),
  };
}

const usual = measure(TASKS, { groupSize: GROUP, requirements: () => BASELINE });
const rows = ROWS.map(({ services, ...row }) => {
  const { placed, placementsPerSecond } = measure(TASKS / 5, row);
  return { services, placed, groupSize: row.groupSize, placementsPerSecond };
});
const table: BenchFigure[] = [
  {
    work: `placements on ${String(NODES)} nodes`,
    unit: '/s',
    value: usual.placementsPerSecond,
    goal: '50,000/s',
  },
  ...rows.map(({ services, placementsPerSecond: value }) => ({
    work: `the same: ${services}`,
    unit: '/s' as const,
    value,
  })),
];
process.stdout.write(`${JSON.stringify({ nodes: NODES, ...usual, rows, table })}\n`);
