import { writeFileSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { isRemoteSource, parseAgents, parseContexts, parseOutput, parseSecrets } from '../../flags/build.ts';
import { note } from '../../terminal/output.ts';
import { sanitizeKeepingColors } from '../../terminal/sanitize.ts';
import { collect, type Command } from '../command.ts';
import { openContext, parsePairs, type BuildContext } from './context.ts';
import { openBuildSession, type BuildSession } from './session.ts';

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
    .description(
      'build an image on this host from a directory, a Git URL, or an archive or Dockerfile on stdin (-)',
    )
    .examples(
      'swarm build --tag shop:2 .',
      'swarm build --tag shop:2 --secret id=npm,src=.npmrc --ssh default .',
      'swarm build --output dist .',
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
    .option('-q, --quiet', 'print only the image ID')
    .handle<BuildFlags>(async ({ connection, options, args }) => {
      const [source = '.'] = args;
      const session = await openSession(connection, options);
      try {
        const context = await openContext(source, options.file, process.stdin);
        const query = buildQuery({ ...options, session: session?.id }, context);
        const lines = await connection.engineStream(`/build?${query}`, context.archive);
        const imageId = await printBuildOutput(lines as AsyncIterable<BuildLine>, options);
        if (options.iidfile !== undefined && imageId !== undefined) {
          writeFileSync(options.iidfile, imageId);
        }
      } finally {
        session?.close();
      }
    });
}

function openSession(
  connection: Connection,
  { secret = [], ssh = [], buildContext = [], output }: BuildFlags,
): Promise<BuildSession | undefined> {
  return openBuildSession(connection, {
    secrets: parseSecrets(secret, process.env),
    agents: parseAgents(ssh, process.env),
    contexts: parseContexts(buildContext),
    output: output === undefined ? undefined : parseOutput(output),
  });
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
  const out = isStdoutInUse ? process.stderr : process.stdout;
  let imageId: string | undefined;
  for await (const line of lines) {
    imageId = line.aux?.ID ?? imageId;
    if (line.errorDetail !== undefined) {
      throw new SwarmError('failed_precondition', line.errorDetail.message);
    }
    if (line.stream !== undefined) {
      out.write(out.isTTY ? sanitizeKeepingColors(line.stream) : line.stream);
    } else if (line.status !== undefined && line.progressDetail?.current === undefined) {
      note(`${line.id === undefined ? '' : `${line.id}: `}${line.status}`);
    }
  }
  return imageId;
}
