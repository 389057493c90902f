import { existsSync, statSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

export type SecretSource = { readonly path: string } | { readonly text: string };

/** The destination of `--output`. For a tar, the path `-` is stdout. */
export interface BuildOutput {
  readonly kind: 'tar' | 'directory';
  readonly path: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Splits `id=npm,src=.npmrc` into fields. A field without `=` has the key `''`. */
function partsOf(text: string): Map<string, string> {
  return new Map(
    text.split(',').map((part) => {
      const equals = part.indexOf('=');
      return equals < 0 ? ['', part] : [part.slice(0, equals).trim(), part.slice(equals + 1)];
    }),
  );
}

function refuse(flag: string, text: string, remedy: string): SwarmError {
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
      const parts = partsOf(flag);
      const id = parts.get('id') ?? parts.get('') ?? '';
      if (id === '') {
        throw refuse('--secret', flag, 'id is required, as in id=npm,src=.npmrc');
      }
      const path = parts.get('src') ?? parts.get('source');
      const variable = parts.get('env') ?? (path === undefined ? id : undefined);
      const text = variable === undefined ? undefined : environment[variable];
      if (text !== undefined) {
        return [id, { text }];
      }
      if (parts.has('env')) {
        throw refuse('--secret', flag, `environment variable ${parts.get('env') ?? ''} is not set`);
      }
      const file = path ?? id;
      if (!existsSync(file)) {
        throw refuse('--secret', flag, `file ${file} not found`);
      }
      return [id, { path: file }];
    }),
  );
}

/** Parses `--ssh default` or `--ssh id=/path/of/agent.sock`. */
export function parseAgents(flags: readonly string[], environment: Environment): ReadonlyMap<string, string> {
  return new Map(
    flags.map((flag): [string, string] => {
      const equals = flag.indexOf('=');
      const [id, given] = equals < 0 ? [flag, undefined] : [flag.slice(0, equals), flag.slice(equals + 1)];
      const path = given ?? environment['SSH_AUTH_SOCK'];
      if (path === undefined || path === '') {
        throw refuse(
          '--ssh',
          flag,
          'SSH_AUTH_SOCK is not set; start ssh-agent and add your key with ssh-add',
        );
      }
      if (statSync(path, { throwIfNoEntry: false })?.isSocket() !== true) {
        throw refuse(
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
  const parts = partsOf(flag);
  const alone = parts.get('');
  if (alone !== undefined && parts.size === 1) {
    return { kind: alone === '-' ? 'tar' : 'directory', path: alone };
  }
  const type = parts.get('type');
  const path = parts.get('dest') ?? (type === 'tar' ? '-' : '');
  if ((type !== 'local' && type !== 'tar') || path === '') {
    throw refuse('--output', flag, 'expected type=local,dest=DIRECTORY or type=tar,dest=FILE');
  }
  return { kind: type === 'tar' ? 'tar' : 'directory', path };
}

/** Whether the engine fetches this context itself. */
export function isElsewhere(where: string): boolean {
  return /^(docker-image|https?|git|ssh):\/\/|^git@/.test(where);
}

/** Parses `--build-context name=directory`, `name=docker-image://alpine` or `name=https://host/repository.git`. */
export function parseContexts(flags: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    flags.map((flag): [string, string] => {
      const equals = flag.indexOf('=');
      const where = flag.slice(equals + 1);
      if (equals < 1 || where === '') {
        throw refuse('--build-context', flag, 'expected NAME=DIRECTORY');
      }
      if (!isElsewhere(where) && statSync(where, { throwIfNoEntry: false })?.isDirectory() !== true) {
        throw refuse('--build-context', flag, `${where} is not a directory`);
      }
      return [flag.slice(0, equals), where];
    }),
  );
}
