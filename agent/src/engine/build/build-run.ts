import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { SwarmError, defined, unwrap } from '@skep/kernel';
import {
  familiarReference,
  formatReference,
  parsePlatform,
  platformFromNodeArch,
  type ImageReference,
  type StoredImage,
} from '@skep/oci';

import type { BuildEvent, BuildRequest } from '../api/build-api.ts';
import { defaultSeccomp } from '../runtime/seccomp-profile.ts';
import { DEFAULT_CAPABILITIES } from '../spec/capabilities.ts';
import { bringBases, hexOf, type BroughtBases, type Build, type BuildParts } from './build-bases.ts';
import { openBuildContext, type BuildContext } from './build-context.ts';
import { digestOfFiles, namedContexts, withContextStages, writeProvidedFiles } from './build-contexts.ts';
import { mountsOf, needsOf } from './build-needs.ts';
import { prepareBuildNetwork } from './build-network.ts';
import { askFor, openBuildSession, type BuildSession } from './build-session.ts';
import { builderArguments, containersConf, type BuilderSetting } from './builder-arguments.ts';
import { BuilderOutput, describeFailure } from './builder-output.ts';
import type { BuilderEnd } from './builder-process.ts';
import { storeBuiltImage } from './built-image.ts';
import { bringCacheSources } from './cache-sources.ts';
import { neededStages, parseDockerfile, type Dockerfile } from './dockerfile.ts';
import { rewriteDockerfile, type RewrittenDockerfile } from './dockerfile-rewrite.ts';
import { layOutPicked } from './picked-files.ts';
import { DOCUMENTS_CONTEXT, SECRETS_CONTEXT } from './rewrite-scope.ts';
import { readRefusal, writeRuntimeWrapper } from './runtime-wrapper.ts';

/** What has been made ready for the builder. */
interface Prepared {
  readonly files: BuildContext;
  readonly rewritten: RewrittenDockerfile;
  readonly contexts: ReadonlyMap<string, string>;
  readonly session: BuildSession;
}

/** One build from its request to the tagged image; the directories of the build are there, and removed by the caller. */
export async function buildImage(
  parts: BuildParts,
  { tags, ...given }: Pick<Build, 'id' | 'request'> & { readonly tags: readonly ImageReference[] },
): Promise<{ readonly image: StoredImage; readonly isNew: boolean }> {
  const { context, storage } = parts;
  const build: Build = { ...given, work: storage.workDirectory(given.id), names: new Map(), pins: [] };
  try {
    const made = await makeImage(parts, build);
    // One that is there already is taken as it is.
    const known = context.images.find(`sha256:${made}`);
    const image = known ?? (await takeOver(parts, build, made));
    for (const tag of tags) {
      await context.images.tag(image.id, formatReference(tag));
      const attributes = { name: familiarReference(tag) };
      context.events.publish({ kind: 'image', action: 'tag', actorId: image.id, attributes });
    }
    return { image, isNew: known === undefined };
  } finally {
    for (const release of build.pins) {
      release();
    }
  }
}

/** What is to be built, as its files say. */
interface Read {
  readonly files: BuildContext;
  readonly contexts: ReturnType<typeof namedContexts>;
  readonly text: string;
  readonly dockerfile: Dockerfile;
  /** The stages that take part. */
  readonly needed: ReadonlySet<number>;
}

async function readFiles({ context, storage }: BuildParts, { request, work }: Build): Promise<Read> {
  const files = await openBuildContext({ build: request, work, pool: context.pool });
  const contexts = namedContexts(request);
  const text =
    contexts.size === 0 ? files.dockerfile : withContextStages(files.dockerfile, new Set(contexts.keys()));
  const args = { ...platformArguments(request.platform), ...request.buildArgs };
  const dockerfile = unwrap(parseDockerfile(text, defined({ args, target: request.target })));
  const needed = storage.abilities.skipsStages
    ? neededStages(dockerfile)
    : new Set(dockerfile.stages.map((_, index) => index));
  return { files, contexts, text, dockerfile, needed };
}

/** Answers the builder's id of the image. */
async function makeImage(parts: BuildParts, build: Build): Promise<string> {
  const { context, storage } = parts;
  const { request } = build;
  const { files, contexts, text, dockerfile, needed } = await readFiles(parts, build);
  const { abilities } = storage;
  request.onAccepted?.();
  const bases = await bringBases(parts, build, { dockerfile, needed, contexts });
  for (const unread of contexts.values()) {
    // What nothing needs was not read, and its sender must not wait.
    (unread.kind === 'archive' ? unread.archive : undefined)?.destroy();
  }
  await bringCacheSources({
    ...parts,
    build,
    bases: bases.images,
    startsFromScratch: dockerfile.stages.some((stage) => /^FROM (--\S+ )*scratch( |$)/i.test(stage.text)),
    pins: build.pins,
  });
  const given = await askFor(
    needsOf(dockerfile, () => []),
    request,
  );
  const rewritten = rewriteDockerfile({
    ...{ text, dockerfile, needed, abilities, provided: bases.provided },
    isFiltered: request.isFiltered === true,
    secretIds: new Set(Object.keys(given.secrets)),
    contextDigests: abilities.comparesMounts
      ? new Map()
      : await digestsOf(dockerfile, { files, bases, request }),
  });
  for (const warning of rewritten.warnings) {
    await request.onOutput?.(`WARNING: ${warning}\n`);
    await request.onEvent?.({ kind: 'warning', text: warning });
  }
  const contextsOfFiles = await layOutFiles(build, { files, bases, rewritten });
  const secrets = join(context.paths.secrets, `build-${build.id.slice(0, 12)}`);
  const session = await openBuildSession(given, rewritten.secrets, secrets);
  try {
    const provided = new Map([
      ...contextsOfFiles,
      ...(rewritten.secrets.length === 0 ? [] : [[SECRETS_CONTEXT, session.secretsDirectory] as const]),
    ]);
    if (provided.size > 0) {
      const documented = dockerfile.stages
        .flatMap(({ instructions }) => instructions)
        .find(({ documents }) => documents.length > 0);
      storage.requireContexts(documented?.line);
    }
    return await runBuilder(parts, build, { files, rewritten, contexts: provided, session });
  } finally {
    await session.close();
    await storage.mounts.noteUse(rewritten.cacheMounts, Date.now());
  }
}

/** Directories of contexts by their ids: those of the request, and those that the rewriting asks for. */
async function layOutFiles(
  { work }: Build,
  given: {
    readonly files: BuildContext;
    readonly bases: BroughtBases;
    readonly rewritten: RewrittenDockerfile;
  },
): Promise<ReadonlyMap<string, string>> {
  const { files, bases, rewritten } = given;
  const contexts = new Map(bases.directories);
  for (const [index, picked] of rewritten.picked.entries()) {
    const target = join(work, `picked-${String(index)}`);
    await layOutPicked(bases.directories.get(picked.from ?? '') ?? files.directory, picked, target);
    contexts.set(picked.id, target);
  }
  if (rewritten.files.length > 0) {
    const documents = join(work, 'documents');
    await writeProvidedFiles(documents, rewritten.files);
    contexts.set(DOCUMENTS_CONTEXT, documents);
  }
  return contexts;
}

/** Old builders take a step from the cache whatever files it has mounted: so these are told by its text. */
async function digestsOf(
  { stages }: Dockerfile,
  at: { readonly files: BuildContext; readonly bases: BroughtBases; readonly request: BuildRequest },
): Promise<ReadonlyMap<string | undefined, string>> {
  const hasMounts = stages
    .flatMap(({ instructions }) => instructions)
    .flatMap(mountsOf)
    .some((options) => options.get('type') === 'bind');
  const digests = new Map<string | undefined, string>();
  if (hasMounts) {
    digests.set(undefined, await digestOfFiles(at.files.directory, at.request.signal));
    for (const [id, directory] of at.bases.directories) {
      digests.set(id, await digestOfFiles(directory, at.request.signal));
    }
  }
  return digests;
}

async function runBuilder(parts: BuildParts, build: Build, prepared: Prepared): Promise<string> {
  const { storage, context } = parts;
  const { request } = build;
  const { rewritten } = prepared;
  const run = storage.runDirectory(build.id);
  await writeFile(join(build.work, 'Dockerfile'), rewritten.text);
  const runtimePath = await runtimeOf(parts, build, rewritten);
  const seccomp = await writeSeccompProfile(parts, run);
  const network = await prepareBuildNetwork(context, {
    id: build.id,
    mode: request.networkMode,
    runDirectory: run,
  });
  try {
    const hosts = network.hosts.map(({ address, names }) => `${address}\t${names.join(' ')}\n`).join('');
    await writeFile(join(run, 'hosts'), hosts);
    await writeFile(
      join(run, 'containers.conf'),
      containersConf(storage.isRecent ? join(run, 'hosts') : undefined),
    );
    let slowed: Promise<void>[] = [];
    const tell = (told: void | Promise<void>): void => {
      slowed.push(...(told === undefined ? [] : [told]));
    };
    const output = new BuilderOutput(
      { stages: rewritten.stages, names: build.names },
      (text: string, event: BuildEvent | undefined) => {
        tell(request.onOutput?.(text));
        tell(event && request.onEvent?.(event));
      },
    );
    const work = (): Promise<BuilderEnd> =>
      storage.run(
        build.id,
        builderArguments(request, { ...settingOf(parts, build, prepared), runtimePath, seccomp }),
        {
          network: network.network,
          signal: request.signal,
          environment: { CONTAINERS_CONF: join(run, 'containers.conf') },
          onOutput: (stream, text) => {
            slowed = [];
            output.feed(stream, text);
            return slowed.length === 0 ? undefined : Promise.all(slowed).then(() => undefined);
          },
        },
      );
    const end = await withLocks(parts, prepared, work);
    const { imageId, error, step } = output.end(end.exitCode === 0);
    if (end.exitCode !== 0 || imageId === '') {
      const refusal = await readRefusal(run);
      const { message, ...details } = describeFailure(refusal ?? error, build.names, step);
      throw new SwarmError('failed_precondition', message, { details });
    }
    await storage.noteUse([...output.stepImages, imageId, ...build.names.keys()]);
    return imageId;
  } finally {
    await network.release();
  }
}

/** Builds of one Dockerfile take turns, and so do builds with the same exclusive cache. Sorted keys prevent a deadlock. */
function withLocks(
  { turns }: BuildParts,
  { files, rewritten }: Prepared,
  work: () => Promise<BuilderEnd>,
): Promise<BuilderEnd> {
  const caches = new Set(rewritten.cacheMounts.filter((mount) => mount.needsLock).map((mount) => mount.key));
  const run = ([key, ...rest]: readonly string[]): Promise<BuilderEnd> =>
    key === undefined ? work() : turns.run(key, () => run(rest));
  return run([files.dockerfile, ...[...caches].sort()]);
}

/** Writes the wrapper that the builder calls as its runtime, and returns its path. */
async function runtimeOf(
  { storage, context }: BuildParts,
  build: Build,
  rewritten: RewrittenDockerfile,
): Promise<string> {
  const { crun, runc } = context.programs;
  // The program itself: the builder has other processes than we, and would not find the copy that we start.
  const runtime = (context.defaultRuntime === 'runc' ? runc : crun)?.path ?? context.defaultRuntime;
  const path = join(build.work, 'runtime');
  await writeRuntimeWrapper(path, {
    runtime,
    notes: storage.runDirectory(build.id),
    sources: rewritten.mountSources,
  });
  return path;
}

/** RUN gets the filter of a container. The builder's own allows more, such as `unshare`, `keyctl` and `AF_ALG`. */
async function writeSeccompProfile({ context }: BuildParts, directory: string): Promise<string> {
  if (!context.seccompIsAvailable) {
    return 'unconfined';
  }
  const path = join(directory, 'seccomp.json');
  await writeFile(path, JSON.stringify(defaultSeccomp(context.architecture, DEFAULT_CAPABILITIES)));
  return path;
}

function settingOf(
  { storage, context }: BuildParts,
  build: Build,
  { files, contexts, session }: Prepared,
): Omit<BuilderSetting, 'runtimePath' | 'seccomp'> {
  return {
    dockerfile: join(build.work, 'Dockerfile'),
    ignoreFile: files.ignoreFile,
    context: files.directory,
    contexts,
    sshSockets: session.sshSockets,
    policy: storage.configurationPath('policy.json'),
    runtimeRoot: join(storage.runDirectory(build.id), 'runtime'),
    cgroup: `${buildCgroups(context)}/${build.id}`,
    isRecent: storage.isRecent,
  };
}

/** The cgroup below which each build has its own. */
export function buildCgroups({ cgroupParent }: Pick<BuildParts['context'], 'cgroupParent'>): string {
  return `${cgroupParent}/build`;
}

/** Brings the builder's image into the store. */
async function takeOver(parts: BuildParts, build: Build, imageId: string): Promise<StoredImage> {
  const { storage, context } = parts;
  const directory = join(build.work, 'built');
  const policy = `--signature-policy=${storage.configurationPath('policy.json')}`;
  const push = ['push', '--quiet', policy, '--disable-compression', '--format=v2s2', hexOf(imageId)];
  await storage.ask(build.id, [...push, `dir:${directory}`], build.request.signal);
  return storeBuiltImage(context.images, directory);
}

/** What the builder defines for FROM by itself. */
export function platformArguments(platform: string | undefined): Record<string, string> {
  const own = platformFromNodeArch(process.arch);
  const target = platform === undefined || platform === '' ? own : unwrap(parsePlatform(platform));
  const describe = (
    prefix: string,
    { os, architecture, variant = '' }: typeof own,
  ): Record<string, string> => ({
    [`${prefix}PLATFORM`]: [os, architecture, variant].filter((part) => part !== '').join('/'),
    [`${prefix}OS`]: os,
    [`${prefix}ARCH`]: architecture,
    [`${prefix}VARIANT`]: variant,
  });
  return { ...describe('BUILD', own), ...describe('TARGET', target) };
}
