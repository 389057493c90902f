import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { relative, resolve } from 'node:path';
import { Readable } from 'node:stream';

import { buildOptionsOf, isRemoteContext, type BuildRecipe, type StackBuild } from '@skep/compose';
import { SwarmError, defined } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { isRemoteSource, parseAgents, parseContexts } from '../../flags/build.ts';
import { buildQuery, type BuildLine } from '../build/build.ts';
import type { ClusterBuild } from '../build/cluster-build.ts';
import { openContext, withDockerfile, type BuildContext } from '../build/context.ts';
import { openBuildSession, type SessionResources } from '../build/session.ts';

/** Converts the `build` section of a Compose service to the query string of `POST /build`. */
function stackBuildQuery(
  { images, tags, recipe }: StackBuild,
  context: Pick<BuildContext, 'remote' | 'dockerfile'>,
  resources: { readonly session?: string | undefined; readonly contexts: ReadonlyMap<string, string> },
  deployed: readonly string[],
): string {
  const { args, labels, target, platform, network, cacheFrom, extraHosts, noCache, pull } = recipe;
  const flags = defined({
    tag: [...images, ...tags],
    buildArg: pairs(args),
    label: pairs(labels),
    target,
    platform,
    network,
    pull,
    cacheFrom,
    addHost: [...extraHosts],
    cache: !noCache,
    session: resources.session,
    buildContext: [...resources.contexts].map(([name, source]) => `${name}=${source}`),
  });
  const query = new URLSearchParams(buildQuery(flags, context));
  query.set('deployed', JSON.stringify(deployed));
  if (recipe.shmBytes !== undefined) {
    query.set('shmsize', String(recipe.shmBytes));
  }
  if (recipe.ulimits.length > 0) {
    const ulimits = recipe.ulimits.map(({ name, soft, hard }) => ({ Name: name, Soft: soft, Hard: hard }));
    query.set('ulimits', JSON.stringify(ulimits));
  }
  return query.toString();
}

const pairs = (values: Readonly<Record<string, string>>): string[] =>
  Object.entries(values).map(([name, value]) => `${name}=${value}`);

/** Runs one build of a Compose file on the local engine, and yields its output. It may keep an image of `deployed`. */
export async function* sendBuild(
  connection: Connection,
  build: StackBuild,
  folder: string,
  deployed: readonly string[],
): AsyncGenerator<BuildLine, void, undefined> {
  const resources = sessionResources(build.recipe, folder);
  const session = await openBuildSession(connection, resources);
  try {
    const context = await openBuild(build, folder);
    const query = stackBuildQuery(
      build,
      context,
      { session: session?.id, contexts: resources.contexts },
      deployed,
    );
    yield* (await connection.engineStream(`/build?${query}`, context.archive)) as AsyncIterable<BuildLine>;
  } finally {
    session?.close();
  }
}

/** Converts one build of a Compose file to a build through a manager. */
export function toClusterBuild(
  build: StackBuild,
  folder: string,
): Pick<ClusterBuild, 'options' | 'resources' | 'openContext'> {
  const { recipe } = build;
  const options = buildOptionsOf(build);
  const resources = sessionResources(recipe, folder);
  if (isRemoteContext(recipe.context)) {
    return { options, resources, openContext: () => openBuild(build, folder) };
  }
  const { directory, path, external } = locateBuild(recipe, folder);
  return {
    options: { ...options, dockerfileText: external?.toString() },
    resources,
    openContext: () =>
      openContext(directory, external === undefined ? path : undefined, Readable.from([]), {
        isFiltered: true,
      }),
  };
}

/** Resolves the secrets, SSH agents and named contexts of a build on this host. */
function sessionResources({ contexts, ssh, secrets }: BuildRecipe, folder: string): SessionResources {
  const resolvePath = (path: string): string => resolve(folder, path.replace(/^~(?=\/|$)/, homedir()));
  const sources = Object.entries(contexts).map(
    ([name, source]) => `${name}=${isRemoteSource(source) ? source : resolvePath(source)}`,
  );
  return {
    secrets: new Map(
      secrets.map((secret) => [
        secret.id,
        'text' in secret ? { text: secret.text } : { path: requireSecretFile(resolvePath(secret.file)) },
      ]),
    ),
    agents: parseAgents(ssh, process.env),
    contexts: parseContexts(sources),
    output: undefined,
  };
}

function requireSecretFile(path: string): string {
  if (!existsSync(path)) {
    throw new SwarmError('invalid_argument', `build secret file ${path} not found`);
  }
  return path;
}

/** Opens the build context. The Dockerfile may be inline or outside the context. */
async function openBuild({ recipe }: StackBuild, folder: string): Promise<BuildContext> {
  const { context, dockerfile } = recipe;
  if (isRemoteContext(context)) {
    return { remote: context, ...(dockerfile === undefined ? {} : { dockerfile }) };
  }
  const { directory, path, external } = locateBuild(recipe, folder);
  return external === undefined
    ? openContext(directory, path, Readable.from([]))
    : withDockerfile(directory, external);
}

/** Resolves a local context and its Dockerfile. `external` is the content of one that is inline or outside the context. */
function locateBuild(
  { context, dockerfile, dockerfileText }: BuildRecipe,
  folder: string,
): {
  readonly directory: string;
  readonly path: string | undefined;
  readonly external: string | Buffer | undefined;
} {
  const directory = resolve(folder, context.replace(/^~(?=\/|$)/, homedir()));
  const path = dockerfile === undefined ? undefined : resolve(directory, dockerfile);
  const isOutside = path !== undefined && relative(directory, path).startsWith('..');
  return { directory, path, external: dockerfileText ?? (isOutside ? readFileSync(path) : undefined) };
}
