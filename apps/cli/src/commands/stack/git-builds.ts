import type { StackGitDeployed, StackGitView } from '@skep/contract';
import { sleep } from '@skep/io/timers';
import { ERROR_CODES, SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { StackGitBuild } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { parseBuildTimeout } from '../../flags/build.ts';
import { note, shortId } from '../../terminal/output.ts';
import { outputWriter, readBuildEvents } from '../build/build-events.ts';

const POLL_INTERVAL_MS = 200;

export interface BuildFlags {
  readonly build?: boolean;
  /** False for `--no-build-node`. */
  readonly buildNode?: string | false;
  readonly buildTimeout?: string;
  readonly rebuild?: boolean;
}

export const REBUILD_HELP =
  'pull the base images and build all images again, even if their inputs are unchanged';

/** Returns undefined without the flag. */
export function parseRebuild({ build, rebuild }: BuildFlags): true | undefined {
  if (rebuild === true && build === false) {
    throw new SwarmError('invalid_argument', '--rebuild cannot be used with --no-build');
  }
  return rebuild === true ? true : undefined;
}

/** Applies the flags to the current build setting of a stack. Returns null for no builds, and undefined without flags. */
export function parseBuildSetting(
  { build, buildNode, buildTimeout }: BuildFlags,
  current: StackGitBuild | undefined,
): StackGitBuild | null | undefined {
  const hasDetails = buildNode !== undefined || buildTimeout !== undefined;
  if (build === false) {
    if (hasDetails) {
      throw new SwarmError(
        'invalid_argument',
        '--build-node and --build-timeout cannot be used with --no-build',
      );
    }
    return null;
  }
  if (build === undefined && !hasDetails) {
    return undefined;
  }
  return defined({
    node: buildNode === false ? undefined : (buildNode ?? current?.node),
    timeoutMs: parseBuildTimeout('--build-timeout', buildTimeout) ?? current?.timeoutMs,
  });
}

/** Returns the build setting of a deploy or plan. A stack that already syncs keeps its own unless a flag changes it. Others build. */
export function buildSettingOf(
  git: StackGitView | undefined,
  flags: BuildFlags,
): { build?: StackGitBuild | null } {
  const requested = parseBuildSetting(flags, git?.build);
  const build = requested === undefined && git === undefined ? {} : requested;
  return build === undefined ? {} : { build };
}

/** Returns the result of a sync request. If the sync builds images, this shows their logs and waits for its deploy. */
export async function followSync(
  connection: Connection,
  { stack, isQuiet = false }: { readonly stack: string; readonly isQuiet?: boolean | undefined },
  response: Promise<StackGitDeployed>,
): Promise<StackGitDeployed> {
  let sync: unknown;
  try {
    return await response;
  } catch (error: unknown) {
    sync = isSwarmError(error) ? error.details['syncId'] : undefined;
    if (typeof sync !== 'string') {
      throw error;
    }
  }
  if (!isQuiet) {
    note('building images; the sync continues if you press Ctrl-C, and "swarm builds cancel" stops it');
  }
  for (let shown = 0; ;) {
    const { builds, result, error } = await connection.client.call('getStackGitSync', {
      params: { stack, sync },
    });
    for (const build of isQuiet ? [] : builds.slice(shown)) {
      shown += 1;
      await showLog(connection, build);
    }
    if (error !== undefined) {
      throw new SwarmError(
        ERROR_CODES.find((code) => code === error.code) ?? 'failed_precondition',
        error.message,
      );
    }
    if (result !== undefined) {
      return result;
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

/** The sync reports the result, so a log that cannot be read is only a warning. */
async function showLog(connection: Connection, build: string): Promise<void> {
  try {
    await readBuildEvents(
      await connection.stream('readBuildLog', { params: { build }, query: { follow: true } }),
      {
        onStarted: ({ id, node, tags }) => note(`build ${shortId(id)} on ${node}: ${tags.join(', ')}`),
        onOutput: outputWriter(process.stderr),
      },
    );
  } catch (error: unknown) {
    note(`warning: cannot show the log of build ${shortId(build)}: ${errorMessage(error)}`);
  }
}
