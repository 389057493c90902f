import {
  STACK_IMAGES,
  deployedImagesOf,
  formatBuiltImages,
  parseBuiltImages,
  type BuiltImages,
  type StackBuild,
} from '@skep/compose';
import type { BodyOf, ServiceView } from '@skep/contract';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT, qualifiedImage } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { note, shortId } from '../../terminal/output.ts';
import { servicesOf } from '../../wait/stack-deploy.ts';
import { outputWriter } from '../build/build-events.ts';
import type { BuildLine } from '../build/build.ts';
import { buildOnCluster, usesCluster, type BuildPlacement } from '../build/cluster-build.ts';
import { BuildSteps } from '../build/steps.ts';
import { sendBuild, toClusterBuild } from './build-request.ts';
import type { StackInput, StackText } from './input.ts';
import { pinnedReference, type FindImage } from './pinned-reference.ts';

/** A step that takes longer is shown even though its cache status is unknown. */
const REVEAL_AFTER_MS = 1000;

interface Deploy {
  readonly connection: Connection;
  readonly stack: string;
  readonly input: StackInput;
  /** The node and time limit of builds through a manager. */
  readonly placement?: BuildPlacement;
}

/**
 * Builds the images of a stack and returns its source with their digests. Plans the deploy first, so that a blocker
 * fails before the builds.
 */
export async function withBuiltImages(
  deploy: Deploy,
  planOptions: Pick<BodyOf<'planStack'>, 'prune' | 'reset'>,
  isQuiet: boolean,
): Promise<StackText> {
  const { connection, input } = deploy;
  if (input.builds.length === 0) {
    return withExistingImages(deploy);
  }
  const isOnCluster = usesCluster(connection, deploy.placement?.node);
  if (!isOnCluster && deploy.placement?.timeoutMs !== undefined) {
    const message =
      '--build-timeout requires --build-node, --git or a remote manager; for this host, use --build-node self';
    throw new SwarmError('invalid_argument', message);
  }
  await preflight(deploy, planOptions);
  return withImages(input, await (isOnCluster ? buildThroughManager : buildOnHost)(deploy, isQuiet));
}

async function buildThroughManager(
  { connection, stack, input, placement }: Deploy,
  isQuiet: boolean,
): Promise<BuiltImages> {
  const built = new Map<string, string>();
  for (const build of input.builds) {
    const digest = await showBuild(build, isQuiet, async (onOutput) => {
      const { images } = await buildOnCluster(connection, {
        ...toClusterBuild(build, input.folder),
        placement: { ...placement, stack },
        isQuiet,
        onStarted: ({ id, node }) => (isQuiet ? undefined : note(`  build ${shortId(id)} on ${node}`)),
        onOutput,
      });
      return images[0]?.digest;
    });
    build.images.forEach((name) => built.set(name, `${name}@${digest}`));
  }
  return built;
}

async function buildOnHost({ connection, stack, input }: Deploy, isQuiet: boolean): Promise<BuiltImages> {
  const services = await servicesOf(connection, stack);
  const present = deployedImages(services);
  const find = localImageFinder(connection);
  const built = new Map<string, string>();
  const qualify = imageQualifier(connection);
  for (const written of input.builds) {
    const build = { ...written, images: written.images.map(qualify), tags: written.tags.map(qualify) };
    const id = await showBuild(build, isQuiet, (onOutput) =>
      readImageId(
        sendBuild(connection, build, input.folder, deployedImagesOf(services, build.images)),
        onOutput,
      ),
    );
    const image = await find(id);
    for (const name of written.images) {
      const own = qualify(name);
      const reference = image && (await pinnedReference(own, { image, present: present.get(own) }, find));
      if (reference === undefined) {
        throw new SwarmError(
          'failed_precondition',
          `this host does not report the digest of the built image ${name}; upgrade Skep on this host, then deploy again`,
        );
      }
      built.set(name, name + reference.slice(own.length));
    }
  }
  return built;
}

/** Returns the source with the digests of existing images: local ones first, then those that the stack runs. */
export async function withExistingImages({ connection, stack, input }: Deploy): Promise<StackText> {
  const names = new Set(input.builtNames.values());
  if (names.size === 0) {
    return textOf(input);
  }
  const present = deployedImages(await servicesOf(connection, stack));
  const find =
    connection.target.kind === 'socket' ? localImageFinder(connection) : () => Promise.resolve(undefined);
  const found = new Map<string, string>();
  for (const name of names) {
    const own = imageQualifier(connection)(name);
    const image = await find(own);
    const deployed = present.get(own);
    const reference =
      image === undefined ? undefined : await pinnedReference(own, { image, present: deployed }, find);
    const pinned = reference ?? deployed;
    if (pinned !== undefined) {
      found.set(name, name + pinned.slice(own.length));
    }
  }
  return withImages(input, found);
}

/** Nodes and services have the qualified name of a built image. `STACK_IMAGES` has the name in the Compose file. */
const imageQualifier =
  ({ target }: Connection) =>
  (image: string): string =>
    qualifiedImage(target.project ?? DEFAULT_PROJECT, image);

/** Prints the builds that a deploy would run. */
export function printPlannedBuilds({ builds }: StackInput): void {
  for (const { services, images, recipe } of builds) {
    note(`a deploy will build ${services.join(', ')} from ${recipe.context}: ${images.join(', ')}`);
  }
}

const textOf = ({ source, variables, files }: StackText): StackText => ({ source, variables, files });

function withImages(input: StackText, images: BuiltImages): StackText {
  const { [STACK_IMAGES]: _given, ...variables } = input.variables;
  const text = formatBuiltImages(images);
  return {
    ...textOf(input),
    variables: text === '' ? variables : { ...variables, [STACK_IMAGES]: text },
  };
}

const PLACEHOLDER_DIGEST = `sha256:${'0'.repeat(64)}`;

/** Plans the deploy with placeholder digests. @throws SwarmError for a blocker. */
async function preflight({ connection, stack, input }: Deploy, planOptions: object): Promise<void> {
  const names = [...new Set(input.builtNames.values())];
  const text = withImages(input, new Map(names.map((name) => [name, `${name}@${PLACEHOLDER_DIGEST}`])));
  const { blockers } = await connection.client.call('planStack', {
    params: { stack },
    body: { ...text, ...planOptions },
  });
  if (blockers.length > 0) {
    throw new SwarmError('failed_precondition', blockers.map(({ message }) => message).join('\n'));
  }
}

/** Returns the digest references that services run, by image name. */
function deployedImages(services: readonly ServiceView[]): BuiltImages {
  return parseBuiltImages(services.map(({ spec }) => spec.task.container.image).join(' '));
}

interface InspectedImage {
  readonly Id: string;
  readonly RepoDigests: readonly string[];
  readonly Descriptor?: { readonly digest: string };
}

function localImageFinder(connection: Connection): FindImage {
  return async (reference) => {
    const path = `/images/${reference}/json?manifests=1`;
    const image = (await connection.engine('GET', path).catch(ignoreNotFound)) as InspectedImage | undefined;
    return image && { id: image.Id, manifest: image.Descriptor?.digest, digests: image.RepoDigests };
  };
}

async function readImageId(
  lines: AsyncIterable<BuildLine>,
  onOutput: (text: string) => void,
): Promise<string | undefined> {
  let id: string | undefined;
  for await (const line of lines) {
    if (line.errorDetail !== undefined) {
      throw new SwarmError('failed_precondition', line.errorDetail.message);
    }
    id = line.aux?.ID ?? id;
    onOutput(line.stream ?? '');
  }
  return id;
}

/** Shows the output of `run` unless all steps are cached, and returns its image. @throws SwarmError that names the service. */
async function showBuild(
  build: StackBuild,
  isQuiet: boolean,
  run: (onOutput: (text: string) => void) => Promise<string | undefined>,
): Promise<string> {
  const title = `${build.services.join(', ')} (${build.images.join(', ')})`;
  const steps = new BuildSteps({ isQuiet });
  const write = outputWriter(process.stderr);
  if (!isQuiet) {
    note(`building ${title}`);
  }
  let timer: NodeJS.Timeout | undefined;
  try {
    const image = await run((text) => {
      clearTimeout(timer);
      write(steps.take(text));
      if (!isQuiet && !steps.isShown) {
        timer = setTimeout(() => {
          write(steps.reveal());
        }, REVEAL_AFTER_MS);
      }
    });
    if (image === undefined) {
      throw new SwarmError('unavailable', 'the build ended without an image or an error');
    }
    if (!isQuiet && !steps.isShown) {
      note('  up to date: all steps are cached');
    }
    return image;
  } catch (error) {
    write(steps.isShown ? '' : steps.reveal());
    const code = isSwarmError(error) ? error.code : 'failed_precondition';
    throw new SwarmError(
      code,
      `failed to build ${build.services.join(', ')}, so nothing was deployed: ${errorMessage(error)}`,
      { cause: error },
    );
  } finally {
    clearTimeout(timer);
  }
}
