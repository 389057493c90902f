import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';

import { checkedAddresses } from '@skep/io/git-proxy';
import { proxyFor } from '@skep/io/proxy';
import { SwarmError, present, unwrap } from '@skep/kernel';
import { resolveInRoot, setFileTime, statOf } from '@skep/oci/confined';

import type { Input } from '../../dockerfile/build-plan.ts';
import { fetchSource, parseSourceUrl } from '../../image/url-source.ts';
import { cacheKey } from '../cache/cache-key.ts';
import type { ContextCopy } from '../cache/context-copies.ts';
import { downloadCheckOf } from '../session/blocked-networks.ts';
import type { Build } from '../session/build.ts';
import { newRunDirectory } from '../session/run-directory.ts';
import { forwardSshAgent } from '../session/ssh-socket.ts';
import { fetchGitSource } from './git-source.ts';
import { parseGitUrl } from './git-url.ts';

export interface FetchedInput {
  readonly directory: string;
  /** Identifies the content. */
  readonly digest: string;
}

/** Downloads the file of `ADD URL` and verifies its checksum. A file with an ETag is cached for conditional requests. */
export async function download(
  { request, context, workspace, signal, registries, contextCopies }: Build,
  { url, name, checksum }: Extract<Input, { kind: 'url' }>,
): Promise<FetchedInput> {
  const source = unwrap(parseSourceUrl(url));
  const key = cacheKey(request.cacheScope, url, name, checksum);
  const copy = contextCopies.take(key, Date.now());
  let cached: ContextCopy | undefined;
  workspace.defer(() =>
    cached === undefined ? contextCopies.discard(copy) : contextCopies.keep(key, cached),
  );
  const { directory } = copy;
  const path = join(directory, name);
  const fetched = await fetchSource(source, {
    path,
    signal,
    proxies: registries.proxies,
    checkAddress: downloadCheckOf({ request, context }),
    etag: request.noCache === true ? undefined : copy.versions.get(name),
  });
  if (fetched === undefined) {
    cached = copy;
    return { directory, digest: present(copy.digests.get(name), 'the digest of a cached download') };
  }
  setFileTime(path, fetched.modifiedAtMs);
  const digest = await verifiedDigest(path, checksum, signal);
  if (fetched.etag) {
    cached = {
      ...copy,
      description: `http url ${source.origin}${source.pathname}`,
      versions: new Map([[name, fetched.etag]]),
      digests: new Map([[name, digest]]),
      sizeBytes: (await stat(path)).size,
    };
  }
  return { directory, digest };
}

async function verifiedDigest(path: string, checksum: string, signal: AbortSignal): Promise<string> {
  const algorithm = checksum.replace(/:.*/, '') || 'sha256';
  const hash = createHash(algorithm);
  await pipeline(createReadStream(path), hash, { signal });
  const digest = `${algorithm}:${hash.digest('hex')}`;
  if (checksum !== '' && digest !== checksum) {
    throw new SwarmError('failed_precondition', `digest mismatch ${digest}: ${checksum}`);
  }
  return digest;
}

/** Checks out one commit of a git repository, with the client's credentials. */
export async function checkOut(
  build: Build,
  { url, keepsGitDir, checksum }: Omit<Extract<Input, { kind: 'git' }>, 'kind' | 'exclude'>,
): Promise<FetchedInput> {
  const { request, workspace, files, signal } = build;
  // Git runs as root on the host: it has the host's network, and ssh reads the keys of that user.
  if (request.blockedNetworks !== undefined) {
    throw new SwarmError(
      'permission_denied',
      'a Git URL as a context or in ADD is fetched from the host network, which requires the permission host.network; clone the repository into the context, add it as a submodule, or use RUN git clone',
    );
  }
  const source = parseGitUrl(url);
  const root = workspace.newDirectory();
  const commit = await fetchGitSource(source, root, {
    signal,
    checkAddress: downloadCheckOf(build),
    environment: await gitEnvironment(build, source.repository),
  });
  const expected = [checksum, source.checksum ?? ''].find((prefix) => !commit.startsWith(prefix));
  if (expected !== undefined) {
    throw new SwarmError('failed_precondition', `expected checksum to match ${expected}, got ${commit}`);
  }
  const isKept = source.keepsGitDir ?? keepsGitDir;
  if (!isKept) {
    await files.run('filter', { root, patterns: ['**/.git'] }, signal);
  }
  const directory = resolveInRoot(root, source.directory);
  if (statOf(directory)?.isDirectory() !== true) {
    throw new SwarmError(
      'invalid_argument',
      `directory not found in the git repository: ${source.directory}`,
    );
  }
  return {
    directory,
    digest: cacheKey(commit, source.directory, isKept && url, source.hasSubmodules ?? true),
  };
}

/** Git uses the agent of `--ssh default`, and the secrets `GIT_AUTH_HEADER` and `GIT_AUTH_TOKEN`. */
async function gitEnvironment(build: Build, repository: string): Promise<Record<string, string>> {
  const { secret, sshAgent } = build.request;
  const url = URL.parse(repository);
  if (url?.protocol.startsWith('http') === true) {
    const proxy = proxyFor(url, build.registries.proxies ?? {}) ?? '';
    const environment: Record<string, string> = {};
    if (proxy !== '') {
      // The proxy makes all connections, and may resolve names that this host cannot.
      await checkedAddresses(url.hostname, downloadCheckOf(build));
      environment['all_proxy'] = proxy;
    }
    for (const id of [`HEADER.${url.host}`, `TOKEN.${url.host}`, 'HEADER', 'TOKEN']) {
      const value = new TextDecoder().decode(await secret?.(`GIT_AUTH_${id}`)).trim();
      if (value !== '') {
        const basic = `Basic ${Buffer.from(`x-access-token:${value}`).toString('base64')}`;
        return {
          ...environment,
          GIT_CONFIG_COUNT: '1',
          GIT_CONFIG_KEY_0: `http.${url.origin}.extraHeader`,
          GIT_CONFIG_VALUE_0: `Authorization: ${id.startsWith('TOKEN') ? basic : value}`,
        };
      }
    }
    return environment;
  }
  const connect = url?.protocol === 'git:' ? undefined : await sshAgent?.('default');
  if (connect === undefined) {
    return {};
  }
  const socket = join(newRunDirectory(build), 'agent');
  build.workspace.defer(await forwardSshAgent(socket, connect));
  return { SSH_AUTH_SOCK: socket };
}
