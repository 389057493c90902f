import { SwarmError } from '@skep/kernel';

import type { ForgeKind, ForgeRepository } from './forge.ts';

const API_PATHS: Readonly<Record<ForgeKind, string>> = {
  github: '/api/v3',
  gitlab: '/api/v4',
  gitea: '/api/v1',
};

const PUBLIC_FORGES = new Map<string, readonly [kind: ForgeKind, apiUrl: string]>([
  ['github.com', ['github', 'https://api.github.com']],
  ['ssh.github.com', ['github', 'https://api.github.com']],
  ['gitlab.com', ['gitlab', 'https://gitlab.com/api/v4']],
  ['altssh.gitlab.com', ['gitlab', 'https://gitlab.com/api/v4']],
  ['codeberg.org', ['gitea', 'https://codeberg.org/api/v1']],
  ['gitea.com', ['gitea', 'https://gitea.com/api/v1']],
]);

const SCP_LIKE = /^(?:[^@/]+@)?(\[[^\]]+\]|[^:/@]+):(?!\/\/)(.+)$/;

const invalid = (path: 'forge' | 'apiUrl', code: string, message: string): SwarmError =>
  new SwarmError('invalid_argument', message, { fields: [{ path, code, message }] });

/** Derives the forge of a Git URL. Errors never quote a URL, which may contain a password. */
export function forgeRepositoryOf(
  gitUrl: string,
  options: { readonly kind?: ForgeKind | undefined; readonly apiUrl?: string | undefined },
): ForgeRepository {
  const url = parseGitUrl(gitUrl);
  const [publicKind, publicApiUrl] = PUBLIC_FORGES.get(url.hostname.toLowerCase()) ?? [];
  const kind = options.kind ?? publicKind;
  if (kind === undefined) {
    throw invalid(
      'forge',
      'required',
      `cannot detect the forge at ${url.hostname}; set the forge to github, gitlab or gitea`,
    );
  }
  if (publicKind !== undefined && kind !== publicKind) {
    throw invalid(
      'forge',
      'invalid',
      `${url.hostname} is not a ${kind} server; set the forge to ${publicKind}`,
    );
  }
  // The port of an SSH URL is not the port of the API.
  const origin = url.protocol === 'ssh:' ? `https://${url.hostname.toLowerCase()}` : url.origin;
  const apiUrl =
    options.apiUrl === undefined
      ? (publicApiUrl ?? origin + API_PATHS[kind])
      : parseApiUrl(options.apiUrl, kind);
  return { kind, apiUrl, path: pathOf(url, kind, apiUrl) };
}

function parseGitUrl(gitUrl: string): URL {
  const url = URL.parse(gitUrl.trim().replace(SCP_LIKE, 'ssh://$1/$2'));
  if (url === null || !['https:', 'http:', 'ssh:'].includes(url.protocol) || url.hostname === '') {
    throw invalid(
      'forge',
      'invalid',
      'the repository is not on a forge; use an HTTPS or SSH URL, such as https://github.com/owner/name.git',
    );
  }
  return url;
}

function parseApiUrl(text: string, kind: ForgeKind): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname) {
    throw invalid(
      'apiUrl',
      'invalid',
      `the API URL must be an HTTP or HTTPS URL without credentials or a query, such as https://git.example.com${API_PATHS[kind]}`,
    );
  }
  const apiUrl = url.href.replace(/\/+$/, '');
  // Only GitHub also serves its API at the root of a host.
  return kind === 'github' || apiUrl.endsWith(API_PATHS[kind]) ? apiUrl : apiUrl + API_PATHS[kind];
}

function pathOf(url: URL, kind: ForgeKind, apiUrl: string): string {
  // The sub-path of a server appears in its HTTP URLs, but not in its SSH URLs.
  const subPath = new URL(apiUrl).pathname.replace(/\/api\/v\d$/, '');
  const hasSubPath = url.protocol !== 'ssh:' && url.pathname.startsWith(`${subPath}/`);
  const segments = url.pathname
    .slice(hasSubPath ? subPath.length : 0)
    .replace(/\.git\/*$/, '')
    .split('/')
    .filter((segment) => segment !== '');
  const path = segments.join('/');
  if (segments.length < 2 || !segments.every((segment) => /^(?!\.\.?$)[\w.+-]+$/.test(segment))) {
    throw invalid(
      'forge',
      'invalid',
      'the repository URL does not end with owner/name; use the clone URL that the forge shows',
    );
  }
  if (segments.length > 2 && kind !== 'gitlab') {
    const example = `https://${url.hostname}/${segments.slice(0, -2).join('/')}${API_PATHS[kind]}`;
    throw invalid(
      'apiUrl',
      'required',
      `${path} is not of the form owner/name; if the forge runs under a sub-path, set the API URL, such as ${example}`,
    );
  }
  return path;
}
