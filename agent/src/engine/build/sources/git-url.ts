import { SwarmError, defined } from '@skep/kernel';

const PROTOCOLS: readonly string[] = ['http:', 'https:', 'git:', 'ssh:'];
const SWITCHES: readonly string[] = ['keep-git-dir', 'submodules'];
const OPTIONS: readonly string[] = ['ref', 'branch', 'tag', 'subdir', 'checksum', 'commit', ...SWITCHES];

/** A parsed git URL of `docker build`. */
export interface GitSource {
  readonly repository: string;
  /** A branch, tag or commit. Empty for the default branch. */
  readonly reference: string;
  /** Relative to the root of the repository. */
  readonly directory: string;
  /** A prefix of the expected commit id. */
  readonly checksum?: string;
  readonly keepsGitDir?: boolean;
  readonly hasSubmodules?: boolean;
}

/** Parses `repository?options#reference:directory`. @throws SwarmError `invalid_argument` */
export function parseGitUrl(text: string): GitSource {
  const [, repository = '', query = '', ref, subdir] = /^([^?#]*)([^#]*)#?([^:]*):?(.*)$/s.exec(text) ?? [];
  if (
    !/^\w[\w.-]*@[\w.-]+:\S+$/.test(repository) &&
    !PROTOCOLS.includes(URL.parse(repository)?.protocol ?? '')
  ) {
    throw invalid(`the remote context must be a git repository (http, https, git or ssh), not ${text}`);
  }
  const options = parseOptions(query);
  const reference =
    oneValue('reference', [
      ref,
      options.get('ref'),
      options.get('branch')?.replace(/^(?:refs\/heads\/)?/, 'refs/heads/'),
      options.get('tag')?.replace(/^(?:refs\/tags\/)?/, 'refs/tags/'),
    ]) ?? '';
  const directory = oneValue('directory', [subdir, options.get('subdir')]) ?? '';
  if (/^-|[\s\0:]/.test(reference)) {
    throw invalid(`invalid reference in the git repository URL: ${reference}`);
  }
  if (directory.split('/').includes('..')) {
    throw invalid(`the directory ${directory.slice(0, 100)} is outside of the repository`);
  }
  const isOn = (name: string): boolean | undefined =>
    options.has(name) ? !/^[0f]/i.test(options.get(name) ?? '') : undefined;
  return defined<GitSource>({
    repository,
    reference,
    directory: directory.replace(/^\/+/, ''),
    checksum: oneValue('checksum', [options.get('checksum'), options.get('commit')]),
    keepsGitDir: isOn('keep-git-dir'),
    hasSubmodules: isOn('submodules'),
  });
}

function parseOptions(query: string): ReadonlyMap<string, string> {
  const options = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(query)) {
    if (!OPTIONS.includes(name)) {
      throw invalid(`unexpected query "${name}" in a git URL: use ${OPTIONS.join(', ')}`);
    }
    const isSwitch = SWITCHES.includes(name);
    if (options.has(name) || !(isSwitch ? /^(?:[01tf]?|true|false)$/i : /./).test(value)) {
      throw invalid(`query "${name}" in a git URL needs one value${isSwitch ? ': true or false' : ''}`);
    }
    options.set(name, value);
  }
  return options;
}

function oneValue(name: string, values: readonly (string | undefined)[]): string | undefined {
  const given = [...new Set(values)].filter((value) => value !== undefined && value !== '');
  if (given.length > 1) {
    throw invalid(`a git URL accepts only one ${name}, but has ${given.join(' and ')}`);
  }
  return given[0];
}

function invalid(message: string): SwarmError {
  return new SwarmError('invalid_argument', message.slice(0, 300));
}
