import { randomBytes } from 'node:crypto';

import { SwarmError, errorMessage } from '@skep/kernel';
import { benchOptions, median, type BenchFigure } from '@skep/kernel/testing';
import { buildArchive, buildImage } from '@skep/oci/testing';

import { must } from '../lab/command.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { loadImage, mustCall } from '../lab/local-api.ts';
import { REGISTRY } from '../lab/paths.ts';
import { BenchCluster } from './bench-cluster.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/**
 * Benchmarks the distribution of an image from one host to all others, alternating between peer-to-peer transfer and
 * the lab's registry.
 */
interface Distribution {
  /** Time until the last host had the image. */
  readonly tookMs: number;
  /** Time for each host. */
  readonly hostsMs: readonly number[];
  /** Bytes sent by the source host. */
  readonly sourceBytes: number;
}

interface Run {
  readonly nodes: Distribution;
  readonly registry: Distribution;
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
};
const { runs, hosts, mb: sizeMb, layers } = flags;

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

/** Returns the bytes that a host has sent since it started. */
async function sentBytes({ paths }: Host): Promise<number> {
  const output = await must(['ip', '-n', paths.netns, '-s', '-j', 'link', 'show', 'dev', 'eth0']);
  const [link] = JSON.parse(output) as { readonly stats64: { readonly tx: { readonly bytes: number } } }[];
  return link?.stats64.tx.bytes ?? 0;
}

class ImagesBench {
  readonly #first: Host;
  readonly #others: readonly Host[];
  readonly #cluster: BenchCluster;

  constructor(lab: Lab) {
    this.#first = lab.host('h1');
    this.#others = lab.hosts.filter((host) => host !== this.#first);
    this.#cluster = new BenchCluster(lab, NAME);
  }

  async run(): Promise<Run[]> {
    console.error(
      `an image of ${String(sizeMb)} MB in ${String(layers)} layers, on ${this.#first.paths.name} only`,
    );
    await loadImage(this.#first.paths.dockerSocket, randomArchive());
    await this.#cluster.call('POST', `/images/${NAME}/tag?repo=${IN_REGISTRY}&tag=latest`);
    await this.#expectSuccess(this.#first, `/images/${IN_REGISTRY}/push?tag=latest`);
    // Remove the registry tag, so that the image is known only to the nodes.
    await this.#cluster.call('DELETE', `/images/${IN_REGISTRY}:latest`);
    const fromRegistry = (host: Host): Promise<void> =>
      this.#expectSuccess(host, `/images/create?fromImage=${IN_REGISTRY}&tag=latest`);
    // Warm-up run: the first pull pays for cold memory and cold code.
    const first = await this.#measure(fromRegistry);
    console.error(`  to warm up: registry ${seconds(first.tookMs)} s`);
    const results: Run[] = [];
    for (let round = 1; round <= runs; round += 1) {
      const nodes = await this.#measure((host) => this.#fromNodes(host));
      const registry = await this.#measure(fromRegistry);
      console.error(`  nodes ${seconds(nodes.tookMs)} s, registry ${seconds(registry.tookMs)} s`);
      results.push({ nodes, registry });
    }
    return results;
  }

  /** Fetches the image on all other hosts concurrently, then removes it from them. */
  async #measure(fetchImage: (host: Host) => Promise<void>): Promise<Distribution> {
    const sentBefore = await sentBytes(this.#first);
    const startedMs = performance.now();
    const hostsMs = await Promise.all(
      this.#others.map(async (host) => {
        await fetchImage(host);
        return performance.now() - startedMs;
      }),
    );
    const sourceBytes = (await sentBytes(this.#first)) - sentBefore;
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

function table(results: readonly Run[]): string {
  const head = ['first host, s', 'all hosts, s', 'MB/s, all', 'MB from h1'];
  const ratio = median(results.map(({ nodes, registry }) => nodes.tookMs / registry.tookMs));
  return [
    [''.padEnd(16), ...head.map((cell) => cell.padStart(14))].join(''),
    row(
      'from the nodes',
      results.map(({ nodes }) => nodes),
    ),
    row(
      'from a registry',
      results.map(({ registry }) => registry),
    ),
    `The nodes take ${ratio.toFixed(2)} times as long as the registry.`,
  ].join('\n');
}

function figureOf(results: readonly Run[]): BenchFigure {
  return {
    work: `distribute a ${String(sizeMb)} MB image from node to node, ${String(hosts - 1)} hosts`,
    unit: 's',
    value: median(results.map(({ nodes }) => nodes.tookMs)) / 1000,
    peer: { name: 'registry', value: median(results.map(({ registry }) => registry.tookMs)) / 1000 },
  };
}

try {
  const results = await withTemporaryLab({ hosts, managers: 1, isBare: false }, 'images', (lab) =>
    new ImagesBench(lab).run(),
  );
  console.log(flags.json ? JSON.stringify({ runs: results, table: [figureOf(results)] }) : table(results));
} catch (error) {
  console.error(`images: ${errorMessage(error)}`);
  process.exitCode = 1;
}
