// Compares build times with BuildKit in dockerd. Both engines get the same buildx, Dockerfile and context.
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { benchOptions, figureTable, median, timesBetter, type BenchFigure } from '@skep/kernel/testing';
import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';

import { requireBuildx } from '../testing/buildx.ts';
import { BenchHost } from './bench-host.ts';

const SOURCE_FILES = 300;
const VENDOR_FILES = 100;
/** Keeps the background work after one build out of the next measurement. */
const SETTLE_MS = 500;

const DOCKERFILE = `FROM busybox AS build
WORKDIR /app
COPY vendor vendor
RUN cp -r vendor modules && find modules -type f | sort | xargs sha256sum > modules.lock
COPY src src
RUN mkdir dist && find src -type f | sort | xargs cat > dist/app.js && gzip -k dist/app.js
FROM busybox
RUN echo app:x:1000:1000::/app:/bin/sh >> /etc/passwd && mkdir /data && chown app /data
COPY --from=build /app/modules /app/modules
COPY --from=build --chown=1000:1000 /app/dist /app/dist
USER app
CMD ["httpd", "-f", "-p", "8080", "-h", "/app/dist"]
`;

const SCENARIOS = {
  cold: 'cold build',
  cached: 'fully cached build',
  changed: 'rebuild after one changed file',
} as const;

/** Milliseconds for each scenario. */
type Round = Readonly<Record<keyof typeof SCENARIOS, number>>;

const flags = benchOptions() as {
  readonly json: boolean;
  readonly 'no-peer': boolean;
  readonly rounds: number;
  readonly scale: number;
  readonly folder: string;
};

function writeSource(directory: string, index: number): void {
  const path = join(directory, `module-${Math.floor(index / 20)}`, `file-${index}.js`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, randomBytes(256 * (1 + (index % 16))).toString('hex'));
}

function writeContext(context: string): void {
  for (const [name, count] of Object.entries({ src: SOURCE_FILES, vendor: VENDOR_FILES })) {
    for (let index = 0; index < count * flags.scale; index += 1) {
      writeSource(join(context, name), index);
    }
  }
  writeFileSync(join(context, 'Dockerfile'), DOCKERFILE);
}

/** Measures each scenario once, and leaves the engine without built images and build cache. */
async function measureRound(host: BenchHost, buildx: string, root: string): Promise<Round> {
  const context = join(root, 'context');
  const client = ['env', `DOCKER_HOST=${host.address}`, `DOCKER_CONFIG=${join(root, host.name)}`, buildx];
  const build = async (tag: string): Promise<{ ms: number; layers: string; hasCachedRun: boolean }> => {
    await delay(SETTLE_MS);
    const started = performance.now();
    const { code, output } = await host.run([...client, 'build', '--progress=plain', '--tag', tag, context]);
    const ms = performance.now() - started;
    if (code !== 0) {
      throw new Error(`${host.name}: the build failed: ${output}`);
    }
    const layers = await host.docker('image', 'inspect', '--format={{.RootFS.Layers}}', tag);
    return { ms, layers, hasCachedRun: /\] RUN .*\n#\d+ CACHED/.test(output) };
  };
  const cold = await build('app:cold');
  const cached = await build('app:cached');
  writeSource(join(context, 'src'), 0);
  const changed = await build('app:changed');
  if (cold.hasCachedRun || cached.layers !== cold.layers || changed.layers === cold.layers) {
    throw new Error(
      `${host.name}: unexpected cache hits or misses: ${JSON.stringify({ cold, cached, changed })}`,
    );
  }
  await host.docker('rmi', 'app:cold', 'app:cached', 'app:changed');
  await host.call('POST', '/build/prune?all=1');
  return { cold: cold.ms, cached: cached.ms, changed: changed.ms };
}

function report(skep: readonly Round[], docker: readonly Round[], peerVersion: string | undefined): void {
  const table = Object.entries(SCENARIOS).map(([scenario, name]): BenchFigure => {
    const medianOf = (rounds: readonly Round[]): number =>
      median(rounds.map((round) => round[scenario as keyof Round]));
    return {
      work: `${name}, 12 steps, ${(SOURCE_FILES + VENDOR_FILES) * flags.scale} files`,
      unit: 'ms',
      goal: '1x',
      value: medianOf(skep),
      ...(peerVersion === undefined
        ? {}
        : { peer: { name: `Docker ${peerVersion}`, value: medianOf(docker) } }),
    };
  });
  const details = { rounds: { skep, docker }, ratios: table.map(timesBetter), table };
  console.log(flags.json ? JSON.stringify(details) : figureTable(table));
}

async function main(): Promise<void> {
  const buildx = requireBuildx();
  const root = mkdtempSync(join(flags.folder, 'skep-bench-'));
  const engines: { readonly host: BenchHost; readonly rounds: Round[] }[] = [];
  try {
    writeContext(join(root, 'context'));
    writeFileSync(join(root, 'busybox.tar'), buildArchive(buildBusyboxImage(), ['busybox:latest']));
    engines.push({ host: await BenchHost.skep(`${root}-s`), rounds: [] });
    if (!flags['no-peer'] && spawnSync('dockerd', ['--version']).status === 0) {
      engines.push({ host: await BenchHost.docker(`${root}-d`), rounds: [] });
    }
    for (const { host } of engines) {
      await host.docker('load', '-qi', join(root, 'busybox.tar'));
      // The first round warms up the daemon and does not count.
      await measureRound(host, buildx, root);
    }
    for (let index = 0; index < flags.rounds; index += 1) {
      for (const { host, rounds } of engines) {
        rounds.push(await measureRound(host, buildx, root));
      }
    }
    const [skep, docker] = engines;
    report(
      skep?.rounds ?? [],
      docker?.rounds ?? [],
      await docker?.host.docker('version', '--format={{.Server.Version}}'),
    );
  } finally {
    await Promise.all(engines.map(({ host }) => host.stop()));
    rmSync(root, { recursive: true, force: true });
  }
}

await main();
