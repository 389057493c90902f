import type { PlatformPath } from 'node:path';

import { SwarmError } from '@skep/kernel';

interface Location {
  /** Absent for a local path. */
  readonly task?: string;
  readonly path: string;
}

/** Parses `TASK:PATH` or a local path. As in `docker cp`, a local path with a colon must start with `/` or `.`. */
export function parseLocation(text: string, paths: PlatformPath): Location {
  const colon = text.indexOf(':');
  const isLocal = colon < 1 || paths.isAbsolute(text) || text.startsWith('.');
  const location = isLocal ? { path: text } : { task: text.slice(0, colon), path: text.slice(colon + 1) };
  if (location.path === '') {
    throw new SwarmError('invalid_argument', `"${text}" has no path; use a form such as web.1:/etc/hosts`);
  }
  return location;
}

/** Whether a path names a directory by its form: it ends with a separator or with `/.`. */
export const namesDirectory = (path: string, paths: PlatformPath): boolean =>
  /(?:^|\/)\.{1,2}$|\/$/.test(path.replaceAll(paths.sep, '/'));

interface CopyEnd {
  readonly path: string;
  readonly paths: PlatformPath;
  /** Undefined if the path does not exist. */
  readonly isDirectory: boolean | undefined;
}

/** The source becomes `name` in the existing `directory`. With an empty name, only its contents are copied. */
export interface CopyPlan {
  readonly directory: string;
  readonly name: string;
}

/** Applies the rules of `docker cp`. */
export function planCopy(source: CopyEnd, { path, paths, isDirectory }: CopyEnd): CopyPlan {
  if (source.isDirectory !== true && namesDirectory(source.path, source.paths)) {
    throw new SwarmError('invalid_argument', `${source.path} is not a directory`);
  }
  if (isDirectory === true) {
    const name = source.paths.basename(source.path);
    return { directory: path, name: name === '.' || name === '..' ? '' : name };
  }
  if (source.isDirectory === true && isDirectory === false) {
    throw new SwarmError('invalid_argument', `cannot copy a directory to the file ${path}`);
  }
  if (source.isDirectory !== true && namesDirectory(path, paths)) {
    throw new SwarmError('not_found', `the directory ${path} does not exist; create it first`);
  }
  const normalized = paths.normalize(path);
  return { directory: paths.dirname(normalized), name: paths.basename(normalized) };
}
