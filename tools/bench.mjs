// npm run bench -- <name>: measurements beside the code. They print figures and are never tests.
import { spawn } from 'node:child_process';
import { join } from 'node:path';

import { CHILD_ENV, NODE, ROOT } from './prepare.mjs';

const BENCHES = {
  engine: [
    'agent/src/engine/bench/engine-bench.ts',
    "one host's engine beside Docker's: run, start, pull, list, memory (root; npm run build first)",
  ],
  raft: [
    'libs/controlplane/src/driver/bench/raft-bench.ts',
    'writes and linearizable reads per second and election time, three members with fsync, beside etcd',
  ],
  store: ['libs/store/src/testing/bench/store-bench.ts', 'apply, list, snapshot and memory at 100,000 tasks'],
  scheduler: [
    'libs/orchestrator/src/testing/bench/scheduler-bench.ts',
    'placements per second at 10,000 nodes and 1,000,000 tasks',
  ],
  agents: [
    'libs/controlplane/src/dispatcher/bench/agents-bench.ts',
    "one manager's processor time and traffic for 1,000 agents with 20,000 tasks, and for a tenth; --scale",
  ],
  cluster: [
    'docker-dev/bench/cluster-bench.ts',
    'replicas, updates, removals and failover in labs of real hosts, against the budgets (root)',
  ],
  memory: [
    'docker-dev/bench/memory-bench.ts',
    'a worker and a manager host with idle tasks, and the worker after many came and went (root; npm run build first)',
  ],
  images: [
    'docker-dev/bench/images-bench.ts',
    'an image of one host to eight others, from the nodes and from a registry (root; npm run build first)',
  ],
  network: [
    'docker-dev/bench/network-bench.ts',
    'overlay beside a bare VXLAN, latency, names, and changes in large networks (root; npm run build first)',
  ],
};

const names = Object.keys(BENCHES);
BENCHES.all = [
  'tools/bench-all.ts',
  'all of these, or those named after it, in one table beside their peers',
];

const [name, ...rest] = process.argv.slice(2);
const bench = BENCHES[name];
const args = name === 'all' && rest.length === 0 ? names : rest;
if (bench === undefined) {
  const isHelp = name === undefined || name === '--help';
  const list = Object.entries(BENCHES).map(([key, [, what]]) => `  ${key.padEnd(10)} ${what}`);
  process.stdout.write(
    `${isHelp ? '' : `There is no bench "${name}".\n`}npm run bench -- <name>\n${list.join('\n')}\n`,
  );
  process.exitCode = isHelp ? 0 : 2;
} else {
  const argv = ['--expose-gc', '--disable-warning=ExperimentalWarning', join(ROOT, bench[0]), ...args];
  const child = spawn(NODE, argv, { cwd: ROOT, env: CHILD_ENV, stdio: 'inherit' });
  // A terminal's Ctrl-C reaches the child too, which may have to clear up.
  process.on('SIGINT', () => undefined);
  process.exitCode = await new Promise((resolve) => child.on('close', (code) => resolve(code ?? 1)));
}
