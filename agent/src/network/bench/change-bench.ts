import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { newHexId } from '@skep/kernel';
import { median } from '@skep/kernel/testing';
import type { WireEndpoint } from '@skep/wire';
import { pino } from 'pino';

import { NetworkManager } from '../network-manager.ts';
import { completeUpdate, type ClusterNetworkState } from '../state/state.ts';

/**
 * Measures the cost of a large network: the time to apply its first rules, and the wall and CPU time of one change. Run
 * it in a separate network namespace. Usage: change-bench.ts [--services N] [--changes N]. Prints JSON.
 */
const valueOf = (name: string, fallback: number): number => {
  const at = process.argv.indexOf(name);
  return at === -1 ? fallback : Number(process.argv[at + 1]);
};
const services = valueOf('--services', 1000);
const changes = valueOf('--changes', 20);
const TASKS = 5;
const HOSTS = 50;
const TICK_MS = 10;

const address = (index: number): string =>
  `10.${String(64 + Math.floor(index / 65_536))}.${String(Math.floor(index / 256) % 256)}.${String(index % 256)}`;
const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index);

const FIRST_SERVICE = 16;

function taskAt(index: number, serial: number): WireEndpoint {
  const id = `task${String(serial)}`;
  return {
    id,
    taskId: id,
    taskName: id,
    networkId: 'large',
    isServing: true,
    serviceId: `service${String(index % services)}`,
    nodeId: `n${String(index % HOSTS)}`,
    address: address(FIRST_SERVICE + services + serial),
  };
}

/** Services with VIPs and no tasks. */
const empty: ClusterNetworkState = {
  self: { nodeId: 'self', dataPathAddr: '10.0.0.1', dataPathPort: 4789 },
  networks: [
    {
      id: 'large',
      name: 'large',
      vni: 4097,
      isInternal: false,
      isIngress: false,
      isAttachable: true,
      subnets: [{ subnet: '10.64.0.0/12', gateway: '10.64.0.1' }],
    },
  ],
  peers: numbers(HOSTS).map((index) => ({
    nodeId: `n${String(index)}`,
    hostname: `n${String(index)}`,
    isReady: true,
    addr: `10.0.0.${String(index + 2)}`,
  })),
  services: numbers(services).map((index) => ({
    id: `service${String(index)}`,
    name: `service${String(index)}`,
    mode: 'vip' as const,
    virtualIps: [{ networkId: 'large', address: address(FIRST_SERVICE + index) }],
    ingressPorts: [],
    aliases: [],
  })),
  endpoints: [],
};

/** CPU time of this process and its exited children. */
function cpuMs(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? [];
  const children = (Number(fields[13]) + Number(fields[14])) * TICK_MS;
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000 + children;
}

async function measured(work: () => Promise<void>): Promise<{ readonly ms: number; readonly cpuMs: number }> {
  const [startMs, startCpuMs] = [performance.now(), cpuMs()];
  await work();
  return { ms: performance.now() - startMs, cpuMs: cpuMs() - startCpuMs };
}

const root = mkdtempSync(join(tmpdir(), 'skep-change-bench-'));
const manager = await NetworkManager.open({
  stateDir: join(root, 'state'),
  runDir: join(root, 'run'),
  logger: pino({ level: 'warn' }, pino.destination(2)),
});
try {
  await manager.provider.adopt([]);
  await manager.updateCluster(completeUpdate({ ...empty, services: [] }));
  const containerId = newHexId(randomBytes);
  await manager.provider.prepare({
    containerId,
    containerName: 'one',
    hostname: 'one',
    mode: 'large',
    attachments: [{ network: 'large', ipv4Address: '10.79.0.2' }],
    publications: [],
    publishAllPorts: false,
    exposedPorts: [],
    dns: {},
    labels: {},
    sysctls: {},
  });
  const endpoints = numbers(services * TASKS).map((index) => taskAt(index, index));
  const complete = completeUpdate({ ...empty, endpoints });
  const first = await measured(() => manager.updateCluster(complete));
  const each: { readonly ms: number; readonly cpuMs: number }[] = [];
  for (const index of numbers(changes)) {
    const next = taskAt(index, services * TASKS + index);
    const replaced = new Map([
      [taskAt(index, index).id, undefined],
      [next.id, next],
    ]);
    const update = { ...complete, isComplete: false, services: new Map(), endpoints: replaced };
    each.push(await measured(() => manager.updateCluster(update)));
  }
  const total = each.reduce((sum, one) => sum + one.cpuMs, 0);
  const change = { ms: median(each.map(({ ms }) => ms)), cpuMs: total / changes };
  process.stdout.write(`${JSON.stringify({ services, endpoints: services * TASKS, first, change })}\n`);
} finally {
  await manager.removeAll();
  rmSync(root, { recursive: true, force: true });
}
