import { readFile } from 'node:fs/promises';
import { unescape as percentDecode } from 'node:querystring';

import { limitedGit, withDiskLimit } from '@skep/io/git-limits';
import { GitProxy, type AddressCheck } from '@skep/io/git-proxy';
import { run as runProgram } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { GitSource } from './git-url.ts';

const STDERR_BYTES_MAX = 1000;
const STALL_SECONDS = 300;
/** As for a context that is uploaded to a manager. */
const DISK_BYTES_MAX = 16 * 1024 ** 3;
const TIMEOUT_MS = 3_600_000;

interface FetchOptions {
  readonly signal?: AbortSignal | undefined;
  /** Applies to every HTTP connection, also of redirects and submodules, unless `environment` sets a proxy. */
  readonly checkAddress: AddressCheck;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Fetches one commit of a repository into `directory`, with its submodules, and returns the commit's id. */
export async function fetchGitSource(
  source: GitSource,
  directory: string,
  { signal, checkAddress, environment }: FetchOptions,
): Promise<string> {
  const proxy = await GitProxy.start(checkAddress);
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  try {
    return await withDiskLimit(directory, DISK_BYTES_MAX, (exceeded) =>
      fetchCommit(source, directory, AbortSignal.any([exceeded, timeout, signal ?? timeout]), {
        all_proxy: proxy.url,
        ...environment,
      }),
    );
  } catch (error: unknown) {
    if (signal?.aborted === true) {
      throw new SwarmError('cancelled', 'the build was cancelled');
    }
    if (timeout.aborted) {
      throw new SwarmError('deadline_exceeded', 'failed to fetch the git repository within 1 hour');
    }
    const { failure } = proxy;
    if (typeof failure === 'string') {
      const step = failure === 'resolve' ? 'resolve the name of' : 'connect to';
      const message = `${errorMessage(error)} (cannot ${step} the server)`;
      throw new SwarmError('failed_precondition', message, { cause: error });
    }
    throw failure ?? error;
  } finally {
    proxy.close();
  }
}

async function fetchCommit(
  source: GitSource,
  directory: string,
  signal: AbortSignal,
  extraEnvironment: Readonly<Record<string, string>>,
): Promise<string> {
  const { repository, environment } = splitCredentials(source.repository);
  const run = (...args: readonly string[]): Promise<void> =>
    git(['-C', directory, ...args], signal, { ...extraEnvironment, ...environment });
  await git(['init', '--quiet', directory], signal);
  // Relative URLs of submodules refer to this remote.
  await run('remote', 'add', '--', 'origin', repository);
  let revision = 'FETCH_HEAD';
  try {
    await run('fetch', '--quiet', '--depth', '1', '--', repository, source.reference || 'HEAD');
  } catch (error: unknown) {
    if (!/^[0-9a-f]{40}$/.test(source.reference)) {
      throw error;
    }
    // Some servers send a commit only as part of a branch or tag.
    await run('fetch', '--quiet', '--tags', 'origin');
    revision = source.reference;
  }
  await run('-c', 'advice.detachedHead=false', 'checkout', '--quiet', revision);
  if (source.hasSubmodules !== false) {
    await run('submodule', '--quiet', 'update', '--init', '--recursive', '--depth', '1');
  }
  // `git describe` needs the tag or branch that was requested.
  const fetched = await readFile(`${directory}/.git/FETCH_HEAD`, 'utf8');
  const [, object = '', kind, name] = /^(\w+)\t\t(tag|branch) '(.+?)' of /.exec(fetched) ?? [];
  if (name !== undefined) {
    await run('update-ref', `refs/${kind === 'tag' ? 'tags' : 'heads'}/${name}`, object);
  }
  return (await readFile(`${directory}/.git/HEAD`, 'utf8')).trim();
}

/** Moves the credentials of an HTTP URL to the environment, because every user of the host can read git's arguments. */
function splitCredentials(repository: string): { repository: string; environment: Record<string, string> } {
  const url = URL.parse(repository);
  if (url === null || !url.protocol.startsWith('http') || url.username + url.password === '') {
    return { repository, environment: {} };
  }
  const environment = {
    GIT_CONFIG_COUNT: '1',
    GIT_CONFIG_KEY_0: `credential.${url.origin}.helper`,
    GIT_CONFIG_VALUE_0: String.raw`!f() { printf 'username=%s\npassword=%s\n' "$SOURCE_USER" "$SOURCE_PASSWORD"; }; f`,
    SOURCE_USER: percentDecode(url.username),
    SOURCE_PASSWORD: percentDecode(url.password),
  };
  return { repository: `${url.origin}${url.pathname}${url.search}`, environment };
}

/** Runs git without the host's configuration, prompts or hooks. */
async function git(
  args: readonly string[],
  signal: AbortSignal,
  environment: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { exitCode, stderr } = await runProgram(
    'setpriv',
    limitedGit(['-c', 'core.hooksPath=/dev/null', ...args], DISK_BYTES_MAX),
    {
      signal,
      discard: 'stdout',
      env: {
        PATH: process.env['PATH'] ?? '/usr/bin:/bin',
        HOME: '/nonexistent',
        GIT_CONFIG_NOSYSTEM: '1',
        GIT_TERMINAL_PROMPT: '0',
        GIT_ALLOW_PROTOCOL: 'http:https:git:ssh',
        GIT_SSH_COMMAND: `ssh -o BatchMode=yes -o ConnectTimeout=60 -o ServerAliveInterval=${STALL_SECONDS / 3}`,
        GIT_HTTP_LOW_SPEED_LIMIT: '1',
        GIT_HTTP_LOW_SPEED_TIME: String(STALL_SECONDS),
        ...environment,
      },
      // Git's transport processes would outlive git itself.
      killGroup: true,
    },
  );
  if (exitCode !== 0) {
    throw new SwarmError('failed_precondition', describeFailure(exitCode, stderr.slice(-STDERR_BYTES_MAX)));
  }
}

function describeFailure(exitCode: number | null, stderr: string): string {
  if (exitCode === 127) {
    return 'git is not installed on this host: apt install git';
  }
  const reason = stderr.includes('Host key verification failed')
    ? 'the SSH host key is unknown or has changed: add it to /etc/ssh/ssh_known_hosts on the host that runs swarmd'
    : stderr.trim().replaceAll(/\s+/g, ' ');
  return `failed to fetch the git repository: ${reason}`;
}
