import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { freemem } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { benchOptions, median, timesBetter, type BenchFigure } from '@skep/kernel/testing';
import { buildArchive, buildBusyboxImage, buildImage } from '@skep/oci/testing';

import { BenchHost } from './bench-host.ts';

/**
 * Benchmarks the engine against dockerd on the same host. `--scale` repeats each measurement at a multiple of its size,
 * to check that cost grows at most linearly.
 */
const SECTIONS = ['run', 'burst', 'pull', 'ps', 'memory'] as const;
type Section = (typeof SECTIONS)[number];

const RUNS = 15;
/** Number of idle containers per unit of scale. */
const IDLE_CONTAINERS = 100;
const BURST = 100;
const LISTED = 500;
const LAYERS = 10;
const LAYER_BYTES = 20_000_000;
const PULLS = 3;
/** Keeps one engine's background work out of the other engine's measurement. */
const SETTLE_MS = 300;
/** Time for the engines to release the memory of earlier measurements. */
const MEMORY_SETTLE_MS = 65_000;
/** Upper estimate of the memory per running container. A burst that does not fit would measure swapping. */
const CONTAINER_BYTES = 12_000_000;

/** One result and its target. */
interface Figure {
  readonly name: string;
  readonly unit: 'ms' | '/s' | 'MB';
  readonly goal: string;
  readonly values: Record<string, number>;
}

const flags = benchOptions() as {
  readonly json: boolean;
  readonly 'no-peer': boolean;
  readonly only: readonly string[];
  readonly scale: number;
  readonly folder: string;
};
const sections = new Set(flags.only);
const { scale } = flags;
const sizes = scale === 1 ? [1] : [1, scale];
const figures: Figure[] = [];
/** Number of containers in the last burst. */
let running = 0;

function bigImage(size: number): string {
  return `127.0.0.1:5000/bench/big:${String(size)}`;
}

function report(figure: Figure): void {
  figures.push(figure);
  if (!flags.json) {
    const values = Object.entries(figure.values).map(([name, value]) => `${name} ${value.toFixed(1)}`);
    const times = timesBetter(rowOf(figure));
    const ratio = times === undefined ? '' : `: ${times.toFixed(1)}x as good`;
    console.log(`${figure.name}: ${values.join(', ')} ${figure.unit}${ratio} (goal ${figure.goal})`);
  }
}

function rowOf({ name, unit, goal, values }: Figure): BenchFigure {
  const { skep = Number.NaN, docker } = values;
  const peer = docker === undefined ? {} : { peer: { name: 'Docker', value: docker } };
  return { work: name, unit, goal, value: skep, ...peer };
}

/** Prints a remark, except in JSON mode. */
function note(text: string): void {
  if (!flags.json) {
    console.log(text);
  }
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return performance.now() - started;
}

/** Runs a measurement `count` times, alternating between the hosts. Returns each host's median. */
async function compare(
  hosts: readonly BenchHost[],
  count: number,
  work: (host: BenchHost, index: number) => Promise<number>,
): Promise<Record<string, number>> {
  const samples = new Map<string, number[]>(hosts.map(({ name }) => [name, []]));
  for (let index = 0; index < count; index += 1) {
    for (const host of hosts) {
      await delay(hosts.length > 1 ? SETTLE_MS : 0);
      samples.get(host.name)?.push(await work(host, index));
    }
  }
  return Object.fromEntries([...samples].map(([name, values]) => [name, median(values)]));
}

async function measureRun(hosts: readonly BenchHost[], size: number): Promise<void> {
  const idle = size === 1 ? 0 : IDLE_CONTAINERS * size;
  await Promise.all(hosts.map((host) => fill(host, idle)));
  for (const network of ['bridge', 'none']) {
    const run = (host: BenchHost): Promise<string> =>
      host.docker('run', '--rm', '--network', network, 'busybox', '/bin/true');
    await Promise.all(hosts.map(run));
    const values = await compare(hosts, RUNS, (host) => timed(() => run(host)));
    const suffix = idle === 0 ? '' : `, beside ${String(idle)} containers`;
    report({
      name: `docker run --rm /bin/true, network ${network}${suffix}`,
      unit: 'ms',
      goal: '8x',
      values,
    });
  }
}

/** Creates containers until `count` exist. */
async function fill(host: BenchHost, count: number): Promise<void> {
  const existing = (await host.containers('--all')).length;
  for (let index = existing; index < count; index += 1) {
    const body = { Image: 'busybox', Cmd: ['true'] };
    await host.call('POST', `/containers/create?name=listed${String(index)}`, body);
  }
}

/** Creates containers and starts them concurrently through the API. They keep running for later sections. */
async function measureBurst(hosts: readonly BenchHost[], size: number): Promise<void> {
  const count = BURST * size;
  // A bridge has no more than 1,023 ports.
  await Promise.all(hosts.map(async (host) => host.remove(await host.containers())));
  if (count * CONTAINER_BYTES * hosts.length > freemem()) {
    note(`${String(count)} containers at one time: not measured, they do not fit into the free memory`);
    return;
  }
  const body = { Image: 'busybox', Cmd: ['sleep', '100000'], StopSignal: 'SIGKILL' };
  const values = await compare(hosts, 1, async (host) => {
    const names = Array.from({ length: count }, (_, index) => `burst${String(size)}-${String(index)}`);
    const post = async (path: string, content?: unknown): Promise<void> => {
      const response = await host.call('POST', path, content);
      if (response.status >= 400) {
        throw new Error(`${host.name} ${path}: ${response.text}`);
      }
    };
    await Promise.all(names.map((name) => post(`/containers/create?name=${name}`, body)));
    const ms = await timed(() => Promise.all(names.map((name) => post(`/containers/${name}/start`))));
    return (count * 1000) / ms;
  });
  running = count;
  report({
    name: `${String(count)} containers started at one time, bridge`,
    unit: '/s',
    goal: '8x',
    values,
  });
}

async function measurePull(hosts: readonly BenchHost[], size: number): Promise<void> {
  const image = bigImage(size);
  const values = await compare(hosts, PULLS, async (host) => {
    const ms = await timed(() => host.docker('pull', '-q', image));
    await host.docker('rmi', image);
    return ms;
  });
  const extent = `${String((size * LAYERS * LAYER_BYTES) / 1_000_000)} MB in ${String(size * LAYERS)} layers`;
  report({ name: `docker pull of ${extent}`, unit: 'ms', goal: 'no slower than Docker', values });
}

async function measureList(hosts: readonly BenchHost[], size: number): Promise<void> {
  const listed = LISTED * size;
  await Promise.all(hosts.map((host) => fill(host, listed)));
  const values = await compare(hosts, RUNS, (host) => timed(() => host.docker('ps', '-a')));
  report({ name: `docker ps -a with ${String(listed)} containers`, unit: 'ms', goal: '<= 60 ms', values });
}

async function measureMemory(hosts: readonly BenchHost[]): Promise<void> {
  await delay(MEMORY_SETTLE_MS);
  const samples = hosts.map((host) => [host.name, host.memory()] as const);
  report({
    name: `engine's memory (PSS) with ${String(running)} containers`,
    unit: 'MB',
    goal: '<= 110 MB',
    values: Object.fromEntries(samples.map(([name, { engineMb }]) => [name, engineMb])),
  });
  report({
    name: `beside ${String(running)} containers: conmon, or containerd-shim`,
    unit: 'MB',
    goal: 'reported',
    values: Object.fromEntries(samples.map(([name, { perContainerMb }]) => [name, perContainerMb])),
  });
}

/** Writes the registry configuration. Each host serves the same storage in its own network namespace. */
function prepareRegistry(root: string): string {
  const config = join(root, 'registry.yml');
  const lines = ['version: 0.1', 'log: {level: error, accesslog: {disabled: true}}'];
  lines.push(
    `storage: {filesystem: {rootdirectory: ${root}/registry}}`,
    'http: {addr: "127.0.0.1:5000"}',
    '',
  );
  writeFileSync(config, lines.join('\n'));
  return config;
}

async function loadImages(hosts: readonly BenchHost[], root: string): Promise<void> {
  const busybox = join(root, 'busybox.tar');
  writeFileSync(busybox, buildArchive(buildBusyboxImage(), ['busybox:latest']));
  await Promise.all(hosts.map((host) => host.docker('load', '-qi', busybox)));
  const [first] = hosts;
  for (const size of sections.has('pull') && first !== undefined ? sizes : []) {
    const big = join(root, 'big.tar');
    const layers = Array.from({ length: size * LAYERS }, (_, index) => [
      { path: `file-${String(index)}`, type: 'file' as const, content: randomBytes(LAYER_BYTES) },
    ]);
    writeFileSync(big, buildArchive(buildImage({ layers }), [bigImage(size)]));
    await first?.docker('load', '-qi', big);
    await first?.docker('push', '-q', bigImage(size));
    await first?.docker('rmi', bigImage(size));
    rmSync(big);
  }
}

const MEASURES: Record<Section, (hosts: readonly BenchHost[], size: number) => Promise<void>> = {
  run: measureRun,
  pull: measurePull,
  burst: measureBurst,
  ps: measureList,
  memory: measureMemory,
};

async function main(): Promise<void> {
  const root = mkdtempSync(join(flags.folder, 'skep-bench-'));
  const config = prepareRegistry(root);
  const hasPeer = !flags['no-peer'] && spawnSync('dockerd', ['--version']).status === 0;
  const hosts = [await BenchHost.skep(`${root}-s`, config)];
  try {
    if (hasPeer) {
      hosts.push(await BenchHost.docker(`${root}-d`, config));
    }
    await loadImages(hosts, root);
    for (const size of sizes) {
      for (const [section, measure] of Object.entries(MEASURES)) {
        if (sections.has(section)) {
          await measure(hosts, size);
        }
      }
    }
    if (flags.json) {
      console.log(JSON.stringify({ peer: hasPeer ? 'docker' : null, figures, table: figures.map(rowOf) }));
    }
  } finally {
    await Promise.all(hosts.map((host) => host.stop()));
    rmSync(root, { recursive: true, force: true });
  }
}

await main();
