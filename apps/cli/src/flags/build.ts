import { existsSync, statSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';
import { BuildTimeoutMs } from '@skep/model';

import { parseMilliseconds, splitPair } from './parse.ts';

export type SecretSource = { readonly path: string } | { readonly text: string };

/** The destination of `--output`. For a tar, the path `-` is stdout. */
export interface BuildOutput {
  readonly kind: 'tar' | 'directory';
  readonly path: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Splits `id=npm,src=.npmrc` into fields. A field without `=` has the key `''`. */
function parseFields(text: string): Map<string, string> {
  return new Map(
    text.split(',').map((part) => {
      const equals = part.indexOf('=');
      return equals < 0 ? ['', part] : [part.slice(0, equals).trim(), part.slice(equals + 1)];
    }),
  );
}

function invalidFlag(flag: string, text: string, remedy: string): SwarmError {
  return new SwarmError('invalid_argument', `${flag} ${text}: ${remedy}`);
}

/**
 * Parses `--secret id=npm,src=.npmrc` or `id=token,env=TOKEN`. A bare ID names an environment variable, or else a file.
 */
export function parseSecrets(
  flags: readonly string[],
  environment: Environment,
): ReadonlyMap<string, SecretSource> {
  return new Map(
    flags.map((flag): [string, SecretSource] => {
      const parts = parseFields(flag);
      const id = parts.get('id') ?? parts.get('') ?? '';
      if (id === '') {
        throw invalidFlag('--secret', flag, 'id is required, as in id=npm,src=.npmrc');
      }
      const path = parts.get('src') ?? parts.get('source');
      const variable = parts.get('env') ?? (path === undefined ? id : undefined);
      const text = variable === undefined ? undefined : environment[variable];
      if (text !== undefined) {
        return [id, { text }];
      }
      if (parts.has('env')) {
        throw invalidFlag('--secret', flag, `environment variable ${parts.get('env') ?? ''} is not set`);
      }
      const file = path ?? id;
      if (!existsSync(file)) {
        throw invalidFlag('--secret', flag, `file ${file} not found`);
      }
      return [id, { path: file }];
    }),
  );
}

/** Parses `--ssh default` or `--ssh id=/path/of/agent.sock`. */
export function parseAgents(flags: readonly string[], environment: Environment): ReadonlyMap<string, string> {
  return new Map(
    flags.map((flag): [string, string] => {
      const [id, path = environment['SSH_AUTH_SOCK']] = splitPair(flag);
      if (path === undefined || path === '') {
        throw invalidFlag(
          '--ssh',
          flag,
          'SSH_AUTH_SOCK is not set; start ssh-agent and add your key with ssh-add',
        );
      }
      if (statSync(path, { throwIfNoEntry: false })?.isSocket() !== true) {
        throw invalidFlag(
          '--ssh',
          flag,
          `${path} is not an ssh-agent socket; start ssh-agent and add your key with ssh-add`,
        );
      }
      return [id, path];
    }),
  );
}

/** Parses `type=local,dest=out` or `type=tar,dest=out.tar`. A bare path is a directory, and `-` is a tar on stdout. */
export function parseOutput(flag: string): BuildOutput {
  const parts = parseFields(flag);
  const barePath = parts.get('');
  if (barePath !== undefined && parts.size === 1) {
    return { kind: barePath === '-' ? 'tar' : 'directory', path: barePath };
  }
  const type = parts.get('type');
  const path = parts.get('dest') ?? (type === 'tar' ? '-' : '');
  if ((type !== 'local' && type !== 'tar') || path === '') {
    throw invalidFlag('--output', flag, 'expected type=local,dest=DIRECTORY or type=tar,dest=FILE');
  }
  return { kind: type === 'tar' ? 'tar' : 'directory', path };
}

/** Whether the engine fetches this context itself. */
export function isRemoteSource(source: string): boolean {
  return /^(docker-image|https?|git|ssh):\/\/|^git@/.test(source);
}

/** Parses `--build-context name=directory`, `name=docker-image://alpine` or `name=https://host/repository.git`. */
export function parseContexts(flags: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    flags.map((flag): [string, string] => {
      const [name, source = ''] = splitPair(flag);
      if (name === '' || source === '') {
        throw invalidFlag('--build-context', flag, 'expected NAME=DIRECTORY');
      }
      if (!isRemoteSource(source) && statSync(source, { throwIfNoEntry: false })?.isDirectory() !== true) {
        throw invalidFlag('--build-context', flag, `${source} is not a directory`);
      }
      return [name, source];
    }),
  );
}

/** Parses the time limit of a build through a manager. */
export function parseBuildTimeout(flag: string, text: string | undefined): number | undefined {
  const timeoutMs = parseMilliseconds(flag, text);
  if (text !== undefined && !BuildTimeoutMs.safeParse(timeoutMs).success) {
    throw invalidFlag(flag, text, 'expected a duration from 1s to 24h, such as 30m');
  }
  return timeoutMs;
}
