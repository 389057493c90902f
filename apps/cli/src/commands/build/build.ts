import { writeFileSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import {
  isRemoteSource,
  parseAgents,
  parseBuildTimeout,
  parseContexts,
  parseOutput,
  parseSecrets,
} from '../../flags/build.ts';
import { note, print, shortId } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { outputWriter } from './build-events.ts';
import { buildOnCluster, usesCluster } from './cluster-build.ts';
import { openContext, parsePairs, type BuildContext } from './context.ts';
import { openBuildSession, type SessionResources } from './session.ts';

interface BuildFlags {
  readonly tag?: string[];
  readonly file?: string;
  readonly buildArg?: string[];
  readonly label?: string[];
  readonly target?: string;
  readonly platform?: string;
  readonly network?: string;
  readonly cacheFrom?: readonly string[];
  readonly addHost?: string[];
  readonly cache: boolean;
  readonly pull?: boolean;
  readonly quiet?: boolean;
  readonly secret?: readonly string[];
  readonly ssh?: readonly string[];
  readonly buildContext?: readonly string[];
  readonly output?: string;
  readonly iidfile?: string;
  readonly node?: string;
  readonly timeout?: string;
}

/** One message of the JSON stream of a build or pull, in Docker's format. */
export interface BuildLine {
  readonly stream?: string;
  readonly status?: string;
  readonly id?: string;
  readonly progressDetail?: { readonly current?: number };
  readonly errorDetail?: { readonly code?: number; readonly message: string };
  /** The image ID, sent last. */
  readonly aux?: { readonly ID?: string };
}

export function registerBuild(program: Command): void {
  program
    .command('build <context>')
    .description('build an image from a directory, a Git URL, or an archive or Dockerfile on stdin (-)')
    .examples(
      'swarm build --tag shop:2 .',
      'swarm build --tag shop:2 --secret id=npm,src=.npmrc --ssh default .',
      'swarm build --output dist .',
      'swarm build --node worker-1 --tag shop:2 .',
    )
    .option('-t, --tag <name>', 'image name and optional tag (repeatable)', collect)
    .option('-f, --file <path>', 'path to the Dockerfile (default: Dockerfile in the context)')
    .option('--build-arg <key=value>', 'set a build argument (repeatable)', collect)
    .option('--label <key=value>', 'set an image label (repeatable)', collect)
    .option('--target <stage>', 'target build stage')
    .option('--platform <platform>', 'target platform, such as linux/amd64')
    .option('--network <mode>', 'network for RUN instructions: bridge, none, host, or a network name')
    .option('--add-host <name:ip>', 'add an entry to /etc/hosts (repeatable)', collect)
    .option('--no-cache', 'do not use the build cache')
    .option('--cache-from <image>', 'local image to use as a cache source (repeatable)', collect)
    .option('--pull', 'always pull base images')
    .option(
      '--secret <id=source>',
      'secret for RUN --mount=type=secret: id=npm,src=.npmrc or id=token,env=TOKEN (repeatable)',
      collect,
    )
    .option(
      '--ssh <agent>',
      'SSH agent for RUN --mount=type=ssh: default, or id=socket (repeatable)',
      collect,
    )
    .option(
      '--build-context <name=source>',
      'additional context for COPY --from=name: a directory, a Git URL or docker-image://IMAGE (repeatable)',
      collect,
    )
    .option(
      '-o, --output <output>',
      'export the files of the image to a directory, or to an archive with type=tar,dest=FILE',
    )
    .option('--iidfile <path>', 'write the image ID to a file')
    .option(
      '--node <name>',
      'node to build on (default: this host, or the default build node of a remote manager)',
    )
    .option('--timeout <duration>', 'with --node or a remote manager: time limit of the build (default: 1h)')
    .option('-q, --quiet', 'print only the image ID')
    .handle<BuildFlags>(async ({ connection, options, args }) => {
      const [source = '.'] = args;
      const build = usesCluster(connection, options.node) ? buildThroughManager : buildOnHost;
      const imageId = await build(connection, source, options);
      if (options.iidfile !== undefined && imageId !== undefined) {
        writeFileSync(options.iidfile, imageId);
      }
    });
}

async function buildOnHost(
  connection: Connection,
  source: string,
  flags: BuildFlags,
): Promise<string | undefined> {
  if (flags.timeout !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      '--timeout requires --node or a remote manager; for this host, use --node self',
    );
  }
  const session = await openBuildSession(connection, resourcesOf(flags));
  try {
    const context = await openContext(source, flags.file, process.stdin);
    const query = buildQuery({ ...flags, session: session?.id }, context);
    const lines = await connection.engineStream(`/build?${query}`, context.archive);
    return await printBuildOutput(lines as AsyncIterable<BuildLine>, flags);
  } finally {
    session?.close();
  }
}

async function buildThroughManager(
  connection: Connection,
  source: string,
  flags: BuildFlags,
): Promise<string | undefined> {
  const { tag, target, platform, network, addHost, cacheFrom, pull, quiet: isQuiet = false } = flags;
  const { images } = await buildOnCluster(connection, {
    placement: { node: flags.node, timeoutMs: parseBuildTimeout('--timeout', flags.timeout) },
    options: {
      ...{ tags: tag, target, platform, network, pull, extraHosts: addHost, noCache: !flags.cache },
      cacheFrom: cacheFrom && [...cacheFrom],
      buildArgs: parsePairs(flags.buildArg ?? [], process.env),
      labels: parsePairs(flags.label ?? [], {}),
    },
    resources: resourcesOf(flags),
    openContext: () => openContext(source, flags.file, process.stdin, { isFiltered: true }),
    isQuiet,
    onStarted: ({ id, node }) => (isQuiet ? undefined : note(`build ${shortId(id)} on ${node}`)),
    onOutput: isQuiet ? () => undefined : outputWriter(process.stdout),
  });
  const imageId = images[0]?.id;
  if (isQuiet && imageId !== undefined) {
    print(imageId);
  }
  return imageId;
}

function resourcesOf({ secret = [], ssh = [], buildContext = [], output }: BuildFlags): SessionResources {
  return {
    secrets: parseSecrets(secret, process.env),
    agents: parseAgents(ssh, process.env),
    contexts: parseContexts(buildContext),
    output: output === undefined ? undefined : parseOutput(output),
  };
}

/** Builds the query string of `POST /build`. */
export function buildQuery(
  flags: Partial<BuildFlags> & { readonly session?: string | undefined },
  context: Pick<BuildContext, 'remote' | 'dockerfile'>,
): string {
  const query = new URLSearchParams();
  const set = (name: string, value: string | undefined): void => {
    if (value !== undefined) {
      query.append(name, value);
    }
  };
  for (const tag of flags.tag ?? []) {
    set('t', tag);
  }
  for (const host of flags.addHost ?? []) {
    set('extrahosts', host);
  }
  set('dockerfile', context.dockerfile);
  set('remote', context.remote);
  set('target', flags.target);
  set('platform', flags.platform);
  set('networkmode', flags.network);
  set('buildargs', JSON.stringify(parsePairs(flags.buildArg ?? [], process.env)));
  set('labels', JSON.stringify(parsePairs(flags.label ?? [], {})));
  set('cachefrom', flags.cacheFrom === undefined ? undefined : JSON.stringify(flags.cacheFrom));
  set('nocache', flags.cache === false ? '1' : undefined);
  set('pull', flags.pull === true ? '1' : undefined);
  set('q', flags.quiet === true ? '1' : undefined);
  set('session', flags.session);
  if (flags.buildContext !== undefined && flags.buildContext.length > 0) {
    // The builder fetches a local directory through the session, on demand.
    const sources = [...parseContexts(flags.buildContext)].map(([name, source]) => [
      name,
      isRemoteSource(source) ? source : `http://buildkit-session/${encodeURIComponent(name)}`,
    ]);
    set('contexts', JSON.stringify(Object.fromEntries(sources)));
  }
  set('output', flags.output === undefined ? undefined : 'tar');
  return query.toString();
}

/** Prints the build output and returns the image ID. Prints to stderr if `--output` uses stdout. */
async function printBuildOutput(
  lines: AsyncIterable<BuildLine>,
  { output }: Pick<BuildFlags, 'output'>,
): Promise<string | undefined> {
  const isStdoutInUse = output !== undefined && parseOutput(output).path === '-';
  const write = outputWriter(isStdoutInUse ? process.stderr : process.stdout);
  let imageId: string | undefined;
  for await (const line of lines) {
    imageId = line.aux?.ID ?? imageId;
    if (line.errorDetail !== undefined) {
      throw new SwarmError('failed_precondition', line.errorDetail.message);
    }
    if (line.stream !== undefined) {
      write(line.stream);
    } else if (line.status !== undefined && line.progressDetail?.current === undefined) {
      note(`${line.id === undefined ? '' : `${line.id}: `}${line.status}`);
    }
  }
  return imageId;
}
