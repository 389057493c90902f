import { SwarmError } from '@skep/kernel';
import { parseBooleanOption } from '@skep/model';

import { PROJECT_NAME, STACK_FOLDER } from '../text/builtin-variables.ts';
import { parseEnvFile, type EnvFile } from '../text/env-file.ts';
import { variablesBudget } from '../text/limits.ts';
import type { Variables } from '../tree/interpolate.ts';
import { COMPOSE_FILE_NAMES, OVERRIDE_FILE_NAMES } from './joined-texts.ts';
import { pathFrom } from './stack-files.ts';

interface ProjectOptions {
  readonly name: string;
  /** Absolute. All other paths are absolute or relative to it. */
  readonly cwd: string;
  /** Takes precedence over env files. */
  readonly env: Variables;
  readonly composeFile?: readonly string[] | undefined;
  readonly envFile?: readonly string[] | undefined;
  readonly isFile: (path: string) => boolean;
  readonly readText: (path: string) => string;
}

export interface Project {
  /** The compose files, in merge order. */
  readonly files: readonly string[];
  /** The absolute directory of the first file. */
  readonly folder: string;
  readonly variables: Variables;
  /** The env files that were read, by path. */
  readonly envFiles: ReadonlyMap<string, EnvFile>;
}

/**
 * Selects the compose files and variables of a command, as Docker Compose does.
 * @throws SwarmError `invalid_argument` if there is no compose file, or if the env files exceed their limit.
 */
export function findProject(options: ProjectOptions): Project {
  const { name, cwd, env, composeFile, isFile, readText } = options;
  const folderOf = ([first = '-']: readonly string[] = []): string => pathFrom(cwd, pathFrom(first, '..'));
  const variables = new Map(Object.entries(env));
  const defaults = new Map([
    [PROJECT_NAME, name],
    [STACK_FOLDER, folderOf(composeFile)],
  ]);
  const envFiles = new Map<string, EnvFile>();
  const budget = variablesBudget();
  /** Later paths override earlier ones, but not the variables that are already set. */
  const load = (paths: readonly string[]): void => {
    const loaded = new Map<string, string>();
    for (const path of paths) {
      const file = parseEnvFile(readText(path), {
        file: path,
        budget,
        valueOf: (key) => variables.get(key),
        fallback: (key) => loaded.get(key) ?? defaults.get(key),
      });
      envFiles.set(path, file);
      file.values.forEach((value, key) => loaded.set(key, value));
    }
    loaded.forEach((value, key) => variables.set(key, variables.get(key) ?? value));
  };
  const named = options.envFile ?? split(env['COMPOSE_ENV_FILES'], ',');
  const usesDotEnv = named === undefined && parseBooleanOption(env['COMPOSE_DISABLE_ENV_FILE']) !== true;
  const loadDotEnv = (folder: string): void => {
    const path = pathFrom(folder, '.env');
    load(usesDotEnv && !envFiles.has(path) && isFile(path) ? [path] : []);
  };
  load(named ?? []);
  // This file may set COMPOSE_FILE, which may lead to a directory with another one.
  loadDotEnv(folderOf(composeFile));
  const files =
    composeFile ??
    split(variables.get('COMPOSE_FILE'), variables.get('COMPOSE_PATH_SEPARATOR')) ??
    findDefaultFiles(options);
  const folder = folderOf(files);
  defaults.set(STACK_FOLDER, folder);
  loadDotEnv(folder);
  variables.set(STACK_FOLDER, env[STACK_FOLDER] ?? folder);
  return { files, folder, variables: Object.fromEntries(variables), envFiles };
}

function split(list = '', separator = ''): string[] | undefined {
  const items = list.split(separator === '' ? ':' : separator).filter((item) => item !== '');
  return items.length === 0 ? undefined : items;
}

function findDefaultFiles({ cwd, isFile }: ProjectOptions): string[] {
  for (const depth of cwd.split('/').keys()) {
    const [main, override] = [COMPOSE_FILE_NAMES, OVERRIDE_FILE_NAMES].map((names) =>
      names.map((name) => '../'.repeat(depth) + name).find(isFile),
    );
    if (main !== undefined) {
      return override === undefined ? [main] : [main, override];
    }
  }
  throw new SwarmError(
    'invalid_argument',
    'no compose.yaml or docker-compose.yml found in this directory or its parents; specify a file with -c',
  );
}
