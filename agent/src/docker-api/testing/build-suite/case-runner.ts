import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';

import { HOST_ARCHITECTURE, baseImage } from './base-image.ts';
import { writeArchives, writeContext } from './case-files.ts';
import type { BuildCase, CaseBuild } from './cases.ts';
import { summarizeImage, type ImageSummary } from './image-summary.ts';

const BUILD_TIMEOUT_MS = 100_000;

export interface Engine {
  readonly kind: 'docker' | 'skep';
  readonly socketPath: string;
  /** A process in the engine's network namespace. */
  readonly pid: number;
  readonly buildx: string;
}

export interface BuildResult extends Partial<ImageSummary> {
  readonly exit: number | null;
  readonly error?: string;
  /** The steps that a rebuild reported as CACHED. */
  readonly cached?: readonly string[];
}

/** The values of `%NAME%` in a case. A value precedes the values that it contains. */
type Placeholders = Readonly<Record<'HTTP' | 'REGISTRY' | 'BASE' | 'IMAGE' | 'ID' | 'ARCH', string>>;

/** Builds cases on one engine with buildx, and reads the images over the Engine API. */
export class CaseRunner {
  readonly #engine: Engine;
  readonly #root: string;
  readonly #servers: ChildProcess;
  readonly #addresses: readonly string[];

  private constructor(engine: Engine, root: string, servers: ChildProcess, addresses: readonly string[]) {
    this.#engine = engine;
    this.#root = root;
    this.#servers = servers;
    this.#addresses = addresses;
  }

  static async start(engine: Engine): Promise<CaseRunner> {
    const root = await mkdtemp(join(tmpdir(), 'skep-build-suite-'));
    writeArchives(join(root, 'archives'));
    const main = join(import.meta.dirname, 'servers-main.ts');
    const servers = spawn('nsenter', [`--target=${engine.pid}`, '--net', process.execPath, main, root], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const addresses = await new Promise<string>((resolve, reject) => {
      servers.stdout.setEncoding('utf8').once('data', resolve);
      servers.once('close', () => reject(new Error('the HTTP server or the registry failed to start')));
    });
    return new CaseRunner(engine, root, servers, addresses.split(' '));
  }

  async stop(): Promise<void> {
    if (this.#servers.exitCode === null) {
      this.#servers.stdin?.end();
      await once(this.#servers, 'close');
    }
    await rm(this.#root, { recursive: true, force: true });
  }

  /** Returns one result for each build of the case, and the output of buildx. */
  async run({ builds }: BuildCase): Promise<{ results: readonly BuildResult[]; log: string }> {
    const names = this.#newPlaceholders();
    const base = baseImage(
      names.BASE,
      builds.some(({ dockerfile, equivalent = '' }) => /\brun\b/i.test(dockerfile + equivalent)),
    );
    writeContext(join(this.#root, names.ID, 'context'));
    await mkdir(join(this.#root, 'www', names.ID), { recursive: true });
    await this.#call('POST', '/images/load?quiet=1', base.archive);
    const results: BuildResult[] = [];
    let log = '';
    for (const [index, build] of builds.entries()) {
      if (build.prunesFirst) {
        await this.#removeImages((tag) => tag.includes(names.ID) && !tag.startsWith(names.BASE));
        await this.#call('POST', '/build/prune?all=1');
      }
      const tag = `${names.IMAGE}:${index + 1}`;
      const { exit, output } = await this.#build(build, tag, names);
      log += output;
      if (exit === 0) {
        const image = summarizeImage(await this.#call('GET', `/images/${tag}/get`), base.layers);
        results.push({ exit, ...(index === 0 ? {} : { cached: cachedSteps(output) }), ...image });
      } else {
        results.push({ exit, error: finalError(output) });
      }
    }
    if (this.#engine.kind === 'docker') {
      await this.#removeImages((tag) => tag.includes(names.ID));
    }
    let json = JSON.stringify(results);
    for (const [name, value] of Object.entries(names)) {
      json = json.replaceAll(value, `%${name}%`);
    }
    return { results: JSON.parse(json) as BuildResult[], log };
  }

  #newPlaceholders(): Placeholders {
    const id = `c${randomBytes(6).toString('hex')}`;
    const [http = '', registry = ''] = this.#addresses;
    return {
      HTTP: `http://${http}/${id}`,
      REGISTRY: `${registry}/${id}`,
      IMAGE: `${registry}/image-${id}`,
      BASE: `base-${id}`,
      ID: id,
      ARCH: HOST_ARCHITECTURE,
    };
  }

  async #build(
    build: CaseBuild,
    tag: string,
    names: Placeholders,
  ): Promise<{ exit: number | null; output: string }> {
    const { kind, pid, buildx, socketPath } = this.#engine;
    const expand = (source: string): string =>
      Object.entries(names).reduce((result, [name, value]) => result.replaceAll(`%${name}%`, value), source);
    const home = join(this.#root, names.ID);
    const dockerfile = kind === 'docker' ? (build.equivalent ?? build.dockerfile) : build.dockerfile;
    await writeFile(join(home, 'Dockerfile'), expand(dockerfile));
    const file = build.context === '.' ? '--file=../Dockerfile' : '';
    const command = `exec "$0" build --progress=plain --tag=${tag} ${file} ${build.args} ${build.context}`;
    const script = expand(['umask 022', build.setup, command].join('\n'));
    const child = spawn('nsenter', [`--target=${pid}`, '--net', 'sh', '-ec', script, buildx], {
      cwd: join(home, 'context'),
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: BUILD_TIMEOUT_MS,
      killSignal: 'SIGKILL',
      env: {
        PATH: process.env['PATH'],
        HOME: home,
        DOCKER_HOST: `unix://${socketPath}`,
        WWW: join(this.#root, 'www', names.ID),
        ARCHIVES: join(this.#root, 'archives'),
        GIT_AUTHOR_NAME: names.ID,
        GIT_COMMITTER_NAME: names.ID,
        EMAIL: 'test@example.com',
        // These three reduce the CPU time of buildx.
        BUILDX_GIT_INFO: 'false',
        GOGC: 'off',
        GOMAXPROCS: '1',
      },
    });
    const [output] = await Promise.all([text(child.stderr), once(child, 'close')]);
    return { exit: child.exitCode, output };
  }

  async #removeImages(matches: (tag: string) => boolean): Promise<void> {
    const images = JSON.parse(String(await this.#call('GET', '/images/json'))) as {
      RepoTags: string[] | null;
    }[];
    for (const tag of images.flatMap((image) => image.RepoTags ?? []).filter(matches)) {
      await this.#call('DELETE', `/images/${tag}`);
    }
  }

  async #call(method: string, path: string, body?: Buffer): Promise<Buffer> {
    const outgoing = request({ socketPath: this.#engine.socketPath, method, path, agent: false }).end(body);
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    const content = await buffer(response);
    if (response.statusCode !== 200) {
      throw new Error(`${method} ${path} failed: ${content.toString()}`);
    }
    return content;
  }
}

/**
 * Returns steps such as `[stage 2/3] RUN`. It leaves out FROM, whose status depends on timing, and the name `stage-0`,
 * which BuildKit prints only for some Dockerfiles.
 */
function cachedSteps(output: string): readonly string[] {
  const steps = [...output.matchAll(/^(#\d+) (\[[^\]]*\d+\/\d+\] (?:RUN|COPY|ADD|WORKDIR))\b/gm)]
    .filter(([, id = '']) => output.includes(`\n${id} CACHED\n`))
    .map((match) => (match[2] ?? '').replace(/(?<=[[ ]) +/g, '').replace('[stage-0 ', '['));
  return [...new Set(steps)].toSorted();
}

/** Returns the last error without buildx's prefixes and BuildKit's random identifiers. */
function finalError(output: string): string {
  return (output.split(/^ERROR: /m).at(-1) ?? '')
    .replace(/^(failed to (build|solve): )+/, '')
    .replace(/ref [\w-]+::\w+/g, 'ref')
    .replace(/\/\S+\/(buildkit-mount\d+|overlay2\/\w+\/\w+)/g, '')
    .trim();
}
