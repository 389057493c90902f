import { posix } from 'node:path';

import { SwarmError } from '@skep/kernel';

import { parseGitAddress, type GitAddress } from './git-address.ts';
import { checkPath } from './git-names.ts';

export interface Submodule {
  /** From the root of the parent repository. */
  readonly path: string;
  /** As in `.gitmodules`. */
  readonly url: string;
  readonly commit: string;
}

/** Returns the URL of each submodule by its path, from the output of `git config --null --list`. */
export function parseGitModules(listing: string): Map<string, string> {
  const values = new Map(
    listing
      .split('\0')
      .map((entry) => [entry.slice(0, entry.indexOf('\n')), entry.slice(entry.indexOf('\n') + 1)]),
  );
  return new Map(
    [...values].flatMap(([key, text]): [string, string][] => {
      const url = /^submodule\..*\.path$/s.test(key) ? values.get(key.replace(/path$/, 'url')) : undefined;
      const path = checkPath(text);
      return url === undefined || !path.ok || path.value === '' ? [] : [[path.value, url]];
    }),
  );
}

/**
 * Returns the address of a submodule. One on the parent's server uses the parent's protocol, because the credentials
 * work only for that one.
 * @throws SwarmError `invalid_argument` for a URL that a stack could not use either, such as a local path.
 */
export function submoduleAddress(
  parent: GitAddress,
  { path, url }: Pick<Submodule, 'path' | 'url'>,
): GitAddress {
  const parse = (text: string): GitAddress => {
    const parsed = parseGitAddress(text);
    if (!parsed.ok) {
      throw new SwarmError('invalid_argument', `cannot fetch the submodule ${path}: ${parsed.error.message}`);
    }
    return parsed.value;
  };
  const [server, parentPath] = splitAddress(parent);
  if (/^\.\.?\//.test(url)) {
    return parse(`${server}${posix.join(parentPath, url)}`);
  }
  const address = parse(url);
  const isOtherProtocol = (address.protocol === 'ssh') !== (parent.protocol === 'ssh');
  return isOtherProtocol && hostNameOf(address) === hostNameOf(parent)
    ? parse(`${server}${splitAddress(address)[1]}`)
    : address;
}

/** Whether the credentials and host keys of `parent` are for `address` too. */
export function isSameServer(parent: GitAddress, address: GitAddress): boolean {
  return parent.protocol === address.protocol && parent.host.toLowerCase() === address.host.toLowerCase();
}

const hostNameOf = ({ host }: GitAddress): string => host.replace(/:\d+$/, '').toLowerCase();

/** Splits a URL before its path: after `https://host/`, or after `git@host:`. */
function splitAddress({ url }: GitAddress): readonly [server: string, path: string] {
  const [, server = '', path = ''] = /^(\w+:\/\/[^/]*\/|[^:[]*(?:\[[^\]]*\])?:)(.*)$/.exec(url) ?? [];
  return [server, path];
}
