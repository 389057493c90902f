import { randomBytes } from 'node:crypto';

import { SwarmError, errorMessage } from '@skep/kernel';
import { benchOptions, median, type BenchFigure } from '@skep/kernel/testing';
import { buildArchive, buildImage } from '@skep/oci/testing';

import { must } from '../lab/command.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { loadImage, mustCall } from '../lab/local-api.ts';
import { REGISTRY, namespaceName } from '../lab/paths.ts';
import { measureBareReceivers } from './bare-receiver.ts';
import { BenchCluster } from './bench-cluster.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/**
 * Benchmarks the distribution of an image from one host to all others. It alternates between node-to-node transfers
 * over mutual TLS and the peer: the same Skep engines, each pulling from one `docker-registry` over plain HTTP. It
 * compares them on the lab's unlimited links, where the shared CPUs and disk are the limit, and on rate-limited links.
 */
interface Distribution {
  /** Time until the last host had the image. */
  readonly tookMs: number;
  /** Time for each host. */
  readonly hostsMs: readonly number[];
  /** Bytes sent by the source: the first host, or the registry. */
  readonly sourceBytes: number;
}

interface Run {
  readonly nodes: Distribution;
  readonly registry: Distribution;
}

interface Results {
  readonly runs: readonly Run[];
  readonly limitedRuns: readonly Run[];
  /** See {@link measureBareReceivers}. */
  readonly bareMs: readonly number[];
}

const MB = 1_000_000;
const NAME = 'bench-image:latest';
const IN_REGISTRY = `${REGISTRY}/bench-image`;

const flags = benchOptions() as {
  readonly json: boolean;
  readonly runs: number;
  readonly hosts: number;
  readonly mb: number;
  readonly layers: number;
  readonly gbit: number;
};
const { runs, hosts, mb: sizeMb, layers, gbit } = flags;

/** Builds an image with incompressible layers. */
function randomArchive(): Buffer {
  const size = Math.round((sizeMb * MB) / layers);
  const image = buildImage({
    layers: Array.from({ length: layers }, (_, index) => [
      { path: `random-${String(index)}`, type: 'file', content: randomBytes(size) },
    ]),
  });
  return buildArchive(image, [NAME]);
}

/** Returns the bytes that a member of the lab has sent since it started. */
async function sentBytes(netns: string): Promise<number> {
  const output = await must(['ip', '-n', netns, '-s', '-j', 'link', 'show', 'dev', 'eth0']);
  const [link] = JSON.parse(output) as { readonly stats64: { readonly tx: { readonly bytes: number } } }[];
  return link?.stats64.tx.bytes ?? 0;
}

/** Limits the rate at which a member of the lab sends. */
async function limitRate(netns: string): Promise<void> {
  const shape = ['tbf', 'rate', `${String(gbit)}gbit`, 'burst', '1mb', 'latency', '20ms'];
  await must(['tc', '-n', netns, 'qdisc', 'add', 'dev', 'eth0', 'root', ...shape]);
}

class ImagesBench {
  readonly #lab: Lab;
  readonly #registryNetns: string;
  readonly #first: Host;
  readonly #others: readonly Host[];
  readonly #cluster: BenchCluster;

  constructor(lab: Lab) {
    this.#lab = lab;
    this.#registryNetns = namespaceName(lab.paths.name, 'registry');
    this.#first = lab.host('h1');
    this.#others = lab.hosts.filter((host) => host !== this.#first);
    this.#cluster = new BenchCluster(lab, NAME);
  }

  async run(): Promise<Results> {
    console.error(
      `an image of ${String(sizeMb)} MB in ${String(layers)} layers, on ${this.#first.paths.name} only`,
    );
    await loadImage(this.#first.paths.dockerSocket, randomArchive());
    await this.#cluster.call('POST', `/images/${NAME}/tag?repo=${IN_REGISTRY}&tag=latest`);
    await this.#expectSuccess(this.#first, `/images/${IN_REGISTRY}/push?tag=latest`);
    // Remove the registry tag, so that the image is known only to the nodes.
    await this.#cluster.call('DELETE', `/images/${IN_REGISTRY}:latest`);
    // Warm-up: the first pull of each kind pays for cold memory and cold code.
    await this.#compare('warm-up');
    const results = { runs: [] as Run[], limitedRuns: [] as Run[], bareMs: [] as number[] };
    const bareWork = {
      directory: this.#lab.paths.root,
      layers,
      layerBytes: Math.round((sizeMb * MB) / layers),
    };
    for (let round = 1; round <= runs; round += 1) {
      results.runs.push(await this.#compare('unlimited'));
      results.bareMs.push(await measureBareReceivers(this.#others.length, bareWork));
    }
    await Promise.all(
      [this.#registryNetns, ...this.#lab.hosts.map(({ paths }) => paths.netns)].map(limitRate),
    );
    for (let round = 1; round <= runs; round += 1) {
      results.limitedRuns.push(await this.#compare(`${String(gbit)} Gbit/s`));
    }
    return results;
  }

  async #compare(label: string): Promise<Run> {
    const nodes = await this.#measure(this.#first.paths.netns, (host) => this.#fromNodes(host));
    const registry = await this.#measure(this.#registryNetns, (host) =>
      this.#expectSuccess(host, `/images/create?fromImage=${IN_REGISTRY}&tag=latest`),
    );
    console.error(`  ${label}: nodes ${seconds(nodes.tookMs)} s, registry ${seconds(registry.tookMs)} s`);
    return { nodes, registry };
  }

  /** Fetches the image on all other hosts concurrently, then removes it from them. */
  async #measure(sourceNetns: string, fetchImage: (host: Host) => Promise<void>): Promise<Distribution> {
    // The removal of the previous copies must not slow this round down.
    await must(['sync', '--file-system', this.#lab.paths.root]);
    const sentBefore = await sentBytes(sourceNetns);
    const startedMs = performance.now();
    const hostsMs = await Promise.all(
      this.#others.map(async (host) => {
        await fetchImage(host);
        return performance.now() - startedMs;
      }),
    );
    const sourceBytes = (await sentBytes(sourceNetns)) - sentBefore;
    await Promise.all(this.#others.map((host) => this.#clear(host)));
    return { tookMs: Math.max(...hostsMs), hostsMs, sourceBytes };
  }

  /** Equivalent to `swarm image push --node`. */
  async #fromNodes({ paths }: Host): Promise<void> {
    const body = { image: NAME, from: '*', nodes: [paths.name] };
    for (let isDone = false; !isDone;) {
      const { nodes } = (await mustCall(this.#first.paths.apiSocket, {
        method: 'POST',
        path: '/api/v1/images/pull',
        body,
      })) as { readonly nodes: readonly { readonly isDone: boolean; readonly error?: unknown }[] };
      const failed = nodes.find(({ error }) => error !== undefined);
      if (failed !== undefined) {
        throw new SwarmError('internal', `${paths.name} failed to pull the image: ${JSON.stringify(failed)}`);
      }
      isDone = nodes.every((node) => node.isDone);
    }
  }

  /** Throws if the progress stream of a pull or push ends with an error. */
  async #expectSuccess({ paths }: Host, path: string): Promise<void> {
    const progress = await this.#cluster.via(paths.name).call<unknown>('POST', path);
    if (typeof progress !== 'string' || progress.includes('"errorDetail"')) {
      throw new SwarmError('internal', `${paths.name}: ${path}: ${JSON.stringify(progress).slice(-500)}`);
    }
  }

  async #clear({ paths }: Host): Promise<void> {
    const engine = this.#cluster.via(paths.name);
    const images = await engine.call<{ readonly Id: string }[]>('GET', '/images/json');
    for (const { Id } of images) {
      await engine.call('DELETE', `/images/${Id}?force=1`);
    }
  }
}

const seconds = (ms: number): string => (ms / 1000).toFixed(2);

function row(name: string, samples: readonly Distribution[]): string {
  const tookMs = median(samples.map((sample) => sample.tookMs));
  const firstMs = median(samples.map(({ hostsMs }) => Math.min(...hostsMs)));
  const rate = ((hosts - 1) * sizeMb * 1000) / tookMs;
  const sent = median(samples.map(({ sourceBytes }) => sourceBytes)) / MB;
  const cells = [seconds(firstMs), seconds(tookMs), rate.toFixed(0), sent.toFixed(0)];
  return [name.padEnd(16), ...cells.map((cell) => cell.padStart(14))].join('');
}

const speedupOf = (results: readonly Run[]): number =>
  median(results.map(({ nodes, registry }) => registry.tookMs / nodes.tookMs));

function table(title: string, results: readonly Run[]): string {
  const head = ['first host, s', 'all hosts, s', 'MB/s, all', 'MB of source'];
  return [
    [title.padEnd(16), ...head.map((cell) => cell.padStart(14))].join(''),
    row(
      'from the nodes',
      results.map(({ nodes }) => nodes),
    ),
    row(
      'from a registry',
      results.map(({ registry }) => registry),
    ),
    `The nodes are ${speedupOf(results).toFixed(2)} times as fast as the registry.`,
  ].join('\n');
}

function report({ runs: unlimited, limitedRuns, bareMs }: Results): string {
  const ceiling = median(unlimited.map(({ registry }) => registry.tookMs)) / median(bareMs);
  return [
    table('unlimited links', unlimited),
    `Hashing and writing the copies alone takes ${seconds(median(bareMs))} s, which is ${ceiling.toFixed(2)} times as fast as the registry.`,
    '',
    table(`${String(gbit)} Gbit/s links`, limitedRuns),
  ].join('\n');
}

function figureOf(results: readonly Run[], links = ''): BenchFigure {
  return {
    work: `distribute a ${String(sizeMb)} MB image from node to node, ${String(hosts - 1)} hosts${links}`,
    goal: '2x',
    unit: 's',
    value: median(results.map(({ nodes }) => nodes.tookMs)) / 1000,
    peer: { name: 'registry', value: median(results.map(({ registry }) => registry.tookMs)) / 1000 },
  };
}

try {
  const results = await withTemporaryLab({ hosts, managers: 1, isBare: false }, 'images', (lab) =>
    new ImagesBench(lab).run(),
  );
  const figures = [figureOf(results.runs), figureOf(results.limitedRuns, `, ${String(gbit)} Gbit/s links`)];
  console.log(flags.json ? JSON.stringify({ ...results, table: figures }) : report(results));
} catch (error) {
  console.error(`images: ${errorMessage(error)}`);
  process.exitCode = 1;
}
