import { existsSync, statSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

export type SecretSource = { readonly path: string } | { readonly text: string };

/** `-` as the path of a tar is standard output. */
export interface BuildOutput {
  readonly kind: 'tar' | 'directory';
  readonly path: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** `id=npm,src=.npmrc` as pairs; a part without `=` has the key `''`. */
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

/** `--secret id=npm,src=.npmrc` or `id=token,env=TOKEN`; an id alone is a variable of that name, or else a file. */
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

/** `--ssh default`, or `--ssh id=/path/of/agent.sock`. */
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

/** `type=local,dest=out` or `type=tar,dest=out.tar`; a path alone is a directory, and `-` a tar on standard output. */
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

/** Whether the host gets a context by itself. */
export function isElsewhere(where: string): boolean {
  return /^(docker-image|https?|git|ssh):\/\/|^git@/.test(where);
}

/** `--build-context name=directory`, `name=docker-image://alpine`, `name=https://host/repository.git`. */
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
