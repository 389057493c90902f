// The service labels that describe data directories. The console imports this module, so it must not load zod.
import type { Labels } from '../base/meta.ts';
import { STACK_LABEL } from '../base/stack-label.ts';
import type { DirectoryOwner } from './volume.ts';

/** The host paths that hold the data of a service, separated by commas. Compose files set it for `./data` mounts. */
export const DATA_DIRECTORIES_LABEL = 'skep.data-directories';
/** Records what the relative paths of a Compose file resolved to: `./data=/srv/shop/data`, separated by commas. */
export const DATA_SOURCES_LABEL = 'skep.data-sources';

const PATH_LENGTH_MAX = 4096;

/** A relative path of a Compose file, such as `./data`, `../data` or `~/data`, and its absolute path on the nodes. */
export interface DataSource {
  readonly path: string;
  readonly directory: string;
}

const escapePath = (path: string): string => path.replaceAll('%', '%25').replaceAll(',', '%2C');
const unescapePath = (text: string): string => text.replaceAll('%2C', ',').replaceAll('%25', '%');

/** Removes `.`, `..` and redundant slashes from an absolute path. */
export function normalizeHostPath(path: string): string {
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') {
      segments.pop();
    } else if (segment !== '' && segment !== '.') {
      segments.push(segment);
    }
  }
  return `/${segments.join('/')}`;
}

/** Whether a normalized path is a directory or is below it. */
export const isWithinDirectory = (path: string, directory: string): boolean =>
  path === directory || path.startsWith(`${directory}/`);

/** Returns why a path cannot be a data directory. */
export function dataDirectoryProblem(path: string): string | undefined {
  if (!path.startsWith('/')) {
    return 'is not an absolute path';
  }
  if (path.length > PATH_LENGTH_MAX || path.includes('\0')) {
    return 'is not a valid path';
  }
  if (path.includes('{{')) {
    return 'contains a template';
  }
  return normalizeHostPath(path) === '/' ? 'is the root directory' : undefined;
}

export const formatDataDirectories = (paths: readonly string[]): string => paths.map(escapePath).join(',');

/** The registry's type uses this parser too. The reverse import would add the registry to the console's service page. */
export const parseDataDirectories = (text: string): string[] =>
  text
    .split(',')
    .map((each) => unescapePath(each.trim()))
    .filter((path) => path !== '');

/** Returns the entries of {@link DATA_DIRECTORIES_LABEL} as written, including invalid ones. */
export const listedDataDirectories = (serviceLabels: Labels | undefined): string[] =>
  parseDataDirectories(serviceLabels?.[DATA_DIRECTORIES_LABEL] ?? '');

/** Returns the normalized data directory of a service that contains a host path, if any. */
export function dataDirectoryOf(source: string, serviceLabels: Labels | undefined): string | undefined {
  const path = normalizeHostPath(source);
  return listedDataDirectories(serviceLabels)
    .filter((listed) => dataDirectoryProblem(listed) === undefined)
    .map(normalizeHostPath)
    .find((directory) => isWithinDirectory(path, directory));
}

export function formatDataSources(sources: readonly DataSource[]): string {
  const entries = sources.map(
    ({ path, directory }) => `${escapePath(path).replaceAll('=', '%3D')}=${escapePath(directory)}`,
  );
  return [...new Set(entries)].sort().join(',');
}

/** Returns the valid entries of {@link DATA_SOURCES_LABEL} that are within a data directory of the service. */
export function dataSourcesOf(serviceLabels: Labels | undefined): DataSource[] {
  return (serviceLabels?.[DATA_SOURCES_LABEL] ?? '').split(',').flatMap((entry) => {
    const [, relative, absolute] = /^([.~][^=]*)=(\/.*)$/s.exec(entry) ?? [];
    if (relative === undefined || absolute === undefined || relative.length > PATH_LENGTH_MAX) {
      return [];
    }
    const directory = normalizeHostPath(unescapePath(absolute));
    const path = unescapePath(relative.replaceAll('%3D', '='));
    return dataDirectoryOf(directory, serviceLabels) === undefined ? [] : [{ path, directory }];
  });
}

/** Returns the stack and relative path of a service's data directory. A path that the user named has no owner. */
export function directoryOwnerOf(
  path: string,
  serviceLabels: Labels | undefined,
): DirectoryOwner | undefined {
  const stack = serviceLabels?.[STACK_LABEL];
  const source = dataSourcesOf(serviceLabels).find(({ directory }) => directory === path);
  return stack === undefined || stack.length > 255 || source === undefined
    ? undefined
    : { stack, path: source.path };
}
