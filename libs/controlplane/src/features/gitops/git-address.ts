import { ok, type Result } from '@skep/kernel';

import { isMetadataAddress } from '../../transport/metadata-address.ts';
import { invalidField } from './invalid-field.ts';

/** The address of a repository. `url` is passed to git and never contains a password. */
export interface GitAddress {
  readonly protocol: 'https' | 'http' | 'ssh';
  readonly url: string;
  /** Includes the port, if the address has one. */
  readonly host: string;
  /** The user name, if the address has one. */
  readonly user?: string;
}

const SECRET_HINT = 'store user:token in a cluster secret and set it as the Git secret';
const EXAMPLES = 'https://git.example/team/shop.git or git@git.example:team/shop.git';
const NOT_REMOTE = `must be a remote URL that the managers can reach, such as ${EXAMPLES}`;
/** `[user@]host:path`: the colon comes before any slash. */
const SCP_LIKE = /^(?:([\w.+-]+)@)?([A-Za-z0-9][\w.-]*|\[[0-9a-fA-F:.]+\]):(?!\/\/)([^\s:].*)$/;

/** Parses a clone URL in the HTTP, SSH or scp-like form. */
export function parseGitAddress(text: string): Result<GitAddress> {
  // eslint-disable-next-line no-control-regex -- Control characters would end a line of git's configuration.
  if (/[\s\u0000-\u001f\u007f"\\]/.test(text)) {
    return invalidAddress('must not contain whitespace, quotes or backslashes');
  }
  const scp = SCP_LIKE.exec(text);
  if (scp !== null && !text.includes('://')) {
    const [, user = 'git', host = '', path = ''] = scp;
    return rejectMetadataHost(host, { protocol: 'ssh', url: `${user}@${host}:${path}`, host, user });
  }
  return URL.canParse(text) ? fromUrl(new URL(text)) : invalidAddress(NOT_REMOTE);
}

const PROTOCOLS: Readonly<Record<string, GitAddress['protocol']>> = {
  'https:': 'https',
  'http:': 'http',
  'ssh:': 'ssh',
};

function fromUrl(url: URL): Result<GitAddress> {
  const protocol = PROTOCOLS[url.protocol];
  if (protocol === undefined) {
    return invalidAddress(
      url.protocol === 'git:'
        ? 'must not use git://, which has no authentication; use https:// or SSH'
        : NOT_REMOTE,
    );
  }
  if (url.password !== '') {
    return invalidAddress(`must not contain a password or token: ${SECRET_HINT}`);
  }
  if (url.search !== '' || url.hash !== '' || url.pathname.length < 2 || url.hostname.startsWith('-')) {
    return invalidAddress(`must end with the repository path, as in ${EXAMPLES}`);
  }
  const urlUser = url.username === '' ? undefined : decodeURIComponent(url.username);
  const user = protocol === 'ssh' ? (urlUser ?? 'git') : urlUser;
  url.username = protocol === 'ssh' ? (user ?? '') : '';
  return rejectMetadataHost(url.hostname, {
    protocol,
    url: url.href,
    host: url.host,
    ...(user === undefined ? {} : { user }),
  });
}

function rejectMetadataHost(name: string, address: GitAddress): Result<GitAddress> {
  return isMetadataAddress(name)
    ? invalidAddress(`must not point to ${name}, which is a cloud metadata service`)
    : ok(address);
}

function invalidAddress(problem: string): Result<never> {
  return invalidField('address', `the repository URL ${problem}`);
}
