// The benchmarks and their options. Plain JavaScript without dependencies, so that --help works in a fresh clone.
import { choice, directory, flag, integer, list, positive, text } from './option-types.mjs';

const json = flag('print the result as JSON');
const alwaysJson = flag('no effect: the result is always JSON');
const noPeer = flag('do not measure Docker');
const folder = directory('parent directory of the temporary data', '/var/tmp');
const only = (...parts) => list('parts to run', parts);

/** `options` are flags; `positionals` are optional arguments, in order. The entry file reads both with `benchOptions`. */
const SINGLE = {
  engine: {
    entry: 'agent/src/engine/bench/engine-bench.ts',
    summary: "Compare one host's engine with Docker's: run, start, pull, list, memory",
    needsRoot: true,
    options: {
      json,
      'no-peer': noPeer,
      only: only('run', 'burst', 'pull', 'ps', 'memory'),
      scale: integer('measure again at this multiple of the size', 1, { max: 10 }),
      folder,
    },
  },
  logs: {
    entry: 'agent/src/engine/bench/logs-bench.ts',
    summary: "Compare the log drivers with Docker's: lines per second",
    needsRoot: true,
    options: {
      json,
      'no-peer': noPeer,
      only: only('json-file', 'local', 'syslog', 'fluentd', 'gelf'),
      lines: integer('lines that the container writes', 1_000_000),
      rounds: integer('rounds of each measurement', 3),
      folder,
    },
  },
  build: {
    entry: 'agent/src/engine/bench/build-bench.ts',
    summary: 'Compare builds with BuildKit: cold, fully cached, after one changed file',
    needsRoot: true,
    options: {
      json,
      'no-peer': noPeer,
      rounds: integer('rounds of each measurement', 7),
      scale: integer('multiply the number of files in the context', 1, { max: 100 }),
      folder,
    },
  },
  rebalance: {
    entry: 'libs/orchestrator/src/testing/bench/rebalance-bench.ts',
    summary: 'Measure the time to plan a rebalance of 500 nodes and 10,000 tasks',
    options: { json },
  },
  raft: {
    entry: 'libs/controlplane/src/bench/raft/raft-bench.ts',
    summary: 'Compare three Raft members with etcd: writes, linearizable reads, election time',
    options: {
      json,
      only: choice('measure only this system', ['skep', 'etcd']),
      seconds: positive('duration of each round', 1.5),
      rounds: integer('rounds of each workload', 5),
      scale: integer('multiply the number of clients and the value size', 1),
      soak: positive('write for this many seconds instead of the usual workloads'),
      profile: text('DIR', 'write CPU profiles of the members to this directory'),
      folder,
    },
  },
  store: {
    entry: 'libs/store/src/testing/bench/store-bench.ts',
    summary: 'Measure the store: apply, list, snapshot, memory',
    positionals: { tasks: integer('number of tasks', 100_000) },
    options: { json: alwaysJson, scale: positive('multiply the number of tasks', 1) },
  },
  scheduler: {
    entry: 'libs/orchestrator/src/testing/bench/scheduler-bench.ts',
    summary: 'Measure placements per second',
    positionals: {
      nodes: integer('number of nodes', 10_000),
      tasks: integer('number of tasks', 1_000_000),
      replicas: integer('tasks per service', 1000),
    },
    options: { json: alwaysJson },
  },
  agents: {
    entry: 'agent/src/bench/agents-bench.ts',
    summary: 'Run 500 real agents over a fake kernel against three managers: cold start, failures, an update',
    needsRoot: true,
    options: {
      json,
      scale: positive('multiply the number of agents, tasks, domains and projects', 1, { max: 10 }),
      nodes: integer('number of agents, instead of the scaled one', undefined, { min: 6, max: 5000 }),
      only: list('scenarios after the cold start', ['leader', 'nodes', 'update']),
      proxies: integer('run the proxy on this many nodes, instead of all'),
      'no-network': flag('leave out the network planner'),
      timeout: integer('seconds that a scenario may take', 1800),
      manager: text('FILE', 'manager program', 'apps/manager/dist/manager.mjs'),
      profile: text('DIR', 'write CPU profiles of the leader and of one agent process to this directory'),
      folder,
    },
  },
  findings: {
    entry: 'libs/controlplane/src/bench/agents/findings-bench.ts',
    summary: 'Measure the CPU usage and the delay of findings with 500 nodes and 20,000 tasks',
    options: { json, seconds: integer('duration of each phase', 60) },
  },
  projects: {
    entry: 'apps/manager/test/bench/projects-bench.ts',
    summary: 'Compare the CPU time of lists and the state stream with and without 200 projects',
    options: { json, runs: integer('number of runs of each measurement', 41) },
  },
  schedules: {
    entry: 'libs/controlplane/src/bench/agents/schedules-bench.ts',
    summary: 'Measure the start latency and the idle CPU usage of a leader with 1,000 scheduled jobs',
    options: {
      json,
      schedules: integer('number of scheduled jobs', 1000),
      seconds: integer('duration of the idle phase', 20),
    },
  },
  console: {
    entry: 'apps/console/test/bench/console-bench.ts',
    summary: 'Measure the built console with 1,000 tasks: load time, input latency, layout shift, memory',
    options: {
      json,
      only: only('overview', 'services', 'map', 'tasks', 'service', 'stack'),
      rounds: integer('rounds of each measurement', 5),
      peer: directory('compare with the console build in this directory'),
      slow: flag('emulate a 4G connection and a CPU that is four times slower'),
    },
  },
  'console-load': {
    entry: 'apps/console/test/bench/console-load-bench.ts',
    summary: 'Measure an open console: its heap with logs and over time, and its cost on the manager',
    options: {
      json,
      only: only('logs', 'soak', 'clients'),
      minutes: integer('duration of the soak', 30),
    },
  },
  cluster: {
    entry: 'docker-dev/bench/cluster-bench.ts',
    summary: 'Compare a cluster with Docker Swarm: replicas, updates, removals, failover',
    needsRoot: true,
    options: {
      json,
      'no-peer': noPeer,
      only: only('many', 'one', 'overlay', 'failover', 'crash-5', 'crash-30'),
      rounds: integer('rounds of each measurement', 3),
      scale: positive('multiply the number of replicas', 1),
      name: text('NAME', 'name of the lab', 'bench'),
    },
  },
  hosts: {
    entry: 'docker-dev/bench/hosts-bench.ts',
    summary: 'Compare the CPU time of deploying 500 tasks on 3, 30 and 60 hosts',
    needsRoot: true,
    options: {
      json,
      only: only('3', '30', '60'),
      stacks: integer('number of stacks, each with 25 tasks', 20, { max: 200 }),
      'no-network': flag('give the tasks no network, so that each node receives only its own'),
      name: text('NAME', 'name of the lab', 'hosts'),
    },
  },
  memory: {
    entry: 'docker-dev/bench/memory-bench.ts',
    summary: 'Measure the memory and idle CPU usage of a worker and a manager, also after task churn',
    needsRoot: true,
    options: {
      json,
      'no-peer': noPeer,
      only: only('hosts', 'services'),
      scale: positive('multiply the number of tasks and services', 1),
    },
  },
  images: {
    entry: 'docker-dev/bench/images-bench.ts',
    summary: 'Compare image distribution between nodes with pulls from a registry',
    needsRoot: true,
    options: {
      json,
      runs: integer('number of runs', 3),
      hosts: integer('number of hosts', 9, { min: 2, max: 64 }),
      mb: positive('image size in MB', 200),
      layers: integer('number of layers', 5),
      gbit: positive('rate of each link in the second comparison, in Gbit/s', 1),
    },
  },
  'job-start': {
    entry: 'docker-dev/bench/job-start-bench.ts',
    summary: 'Measure the start latency of 1,000 hourly jobs with real containers',
    needsRoot: true,
    options: {
      json,
      schedules: integer('number of scheduled jobs', 1000),
      ticks: integer('minutes to measure', 2),
    },
  },
  previews: {
    entry: 'tests/bench/previews-bench.ts',
    summary: 'Measure the time from a pull request to its preview, and the cost of sleeping previews',
    needsRoot: true,
    options: { json, previews: integer('number of sleeping previews', 100, { max: 100 }) },
  },
  'log-search': {
    entry: 'docker-dev/bench/log-search-bench.ts',
    summary: 'Compare log search on three nodes with grep: time to the first match, and to the last',
    needsRoot: true,
    options: {
      json,
      lines: integer('log lines on all nodes together', 10_000_000),
      rounds: integer('rounds of each measurement', 5),
    },
  },
  run: {
    entry: 'docker-dev/bench/run-bench.ts',
    summary: 'Measure "swarm service ls", and the time that "swarm run" adds to a program',
    needsRoot: true,
    options: { json, rounds: integer('runs of each measurement', 20) },
  },
  'task-access': {
    entry: 'docker-dev/bench/task-access-bench.ts',
    summary: 'Measure the throughput and memory of "swarm cp" and "swarm port-forward"',
    needsRoot: true,
    options: { json, megabytes: integer('size of each transfer', 1000) },
  },
  volumes: {
    entry: 'docker-dev/bench/volumes-bench.ts',
    summary: 'Compare a volume move with tar; measure its downtime, and the freeze and upload of backups',
    needsRoot: true,
    options: {
      json,
      only: only('large', 'small'),
      moves: flag('measure only the moves, without backups'),
      mb: positive('size of the large files together, in MB', 2000),
      files: integer('number of small files', 100_000, { max: 10_000_000 }),
    },
  },
  replication: {
    entry: 'docker-dev/bench/replication-bench.ts',
    summary:
      'Compare pgbench on a replicated and a plain volume; measure the lag, a switchover and a failover',
    needsRoot: true,
    options: {
      json,
      mb: positive('size of each database, in MB', 5000),
      seconds: integer('duration of each pgbench round', 60),
      clients: integer('number of pgbench clients', 16),
      rounds: integer('number of pgbench rounds', 3),
    },
  },
  network: {
    entry: 'docker-dev/bench/network-bench.ts',
    summary: 'Compare the overlay with plain VXLAN; measure latency, DNS and changes in large networks',
    needsRoot: true,
    options: {
      json,
      only: only('wire', 'latency', 'names', 'changes'),
      rounds: integer('rounds of the throughput test', 7),
      seconds: positive('duration of each round', 2),
      scale: positive('multiply the number of requests and services', 1),
    },
  },
  encryption: {
    entry: 'docker-dev/bench/encryption-bench.ts',
    summary: 'Compare the throughput of an encrypted overlay network with a bare WireGuard link',
    needsRoot: true,
    options: {
      json,
      rounds: integer('rounds of the throughput test', 7),
      seconds: positive('duration of each round', 2),
    },
  },
  policies: {
    entry: 'docker-dev/bench/policy-bench.ts',
    summary: 'Measure the throughput with 1,000 rules of network policies, and the time to enforce a change',
    needsRoot: true,
    options: {
      json,
      rounds: integer('rounds of the throughput test', 15),
      seconds: positive('duration of each round', 1),
    },
  },
  ingress: {
    entry: 'docker-dev/bench/ingress-bench.ts',
    summary: 'Compare the ingress proxy with plain HAProxy; measure route changes and memory',
    needsRoot: true,
    options: {
      json,
      domains: integer('number of domains, each with a service and a certificate', 1000, { max: 1900 }),
      rounds: integer('rounds of each measurement', 5),
      seconds: integer('duration of each round of requests or uploads', 3),
    },
  },
  traffic: {
    entry: 'docker-dev/bench/traffic-bench.ts',
    summary: 'Measure the wake of a sleeping service, and the abort and the share of a canary',
    needsRoot: true,
    options: {
      json,
      only: only('wake', 'abort', 'weights'),
      wakes: integer('number of sleeping services', 12, { max: 100 }),
      aborts: integer('number of failing canaries', 5),
      requests: integer('requests at each share', 9000, { max: 1_000_000 }),
    },
  },
};

export const BENCHMARKS = {
  ...SINGLE,
  all: {
    entry: 'tools/bench-all.ts',
    summary: 'Run all benchmarks, or the named ones, and print one table',
    needsRoot: true,
    /** Takes all remaining arguments. */
    variadic: { names: list('benchmarks to run', Object.keys(SINGLE)) },
    options: { json },
  },
};
