import {
  COMPOSE_FILE_NAMES,
  OVERRIDE_FILE_NAMES,
  folderOf,
  formatListing,
  joinTexts,
  locateInTexts,
  type NamedText,
  type StackBuild,
} from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import { SwarmError, decodeText, formatBytes, unwrap } from '@skep/kernel';

import { composeError, type ParsedCompose, type ComposeText } from '../stacks/parse-compose.ts';
import type { ParsedVariables, VariablesText } from '../stacks/parse-variables.ts';
import { requireContent } from './git-lfs.ts';
import { checkPath } from './git-names.ts';
import type { GitEntry } from './git/cat-file.ts';
import { FILES_BYTES_MAX, type ListedFile } from './git/git-repository.ts';

/** The maximum depth of files that reference other files. */
const ROUNDS_MAX = 20;
const FILES_MAX = 1000;
const COMPOSE_FILES_MAX = 100;

/** The files of one commit, by path from the repository root. */
export interface CommitFiles {
  read(paths: readonly string[]): Promise<ReadonlyMap<string, GitEntry>>;
  list(path: string): Promise<readonly ListedFile[] | undefined>;
}

/** The parsers, which run in the Compose worker. */
export interface StackParsers {
  compose(text: ComposeText): Promise<ParsedCompose>;
  variables(text: VariablesText): Promise<ParsedVariables>;
}

/** Adds a file to the total of a stack. A file counts once for each path that refers to it. */
type CountFile = (path: string, data: Uint8Array) => Uint8Array;

export interface StackTextOptions {
  readonly name: string;
  /** Default: the file that Compose looks for. */
  readonly paths?: readonly string[] | undefined;
  readonly variables?: Readonly<Record<string, string>> | undefined;
}

/** A Compose file with all the files that it references, in the form of a deploy request. */
export interface StackText {
  readonly paths: readonly string[];
  readonly text: ComposeText & { readonly source: string };
  /** Warnings about `.env`, which is not part of the Compose file. */
  readonly warnings: readonly FieldProblem[];
  /** Empty unless the parser reads the `build` sections. */
  readonly builds: readonly StackBuild[];
  /** The error that prevents a deploy. */
  readonly problem?: SwarmError;
}

/**
 * Collects the files of a stack from a commit. Relative paths start at the directory of the first Compose file, and the
 * `.env` in that directory supplies missing variables.
 * @throws SwarmError `not_found` without a Compose file, `invalid_argument` or `too_large` past a limit.
 */
export async function readStackText(
  options: StackTextOptions,
  commit: CommitFiles,
  parse: StackParsers,
): Promise<StackText> {
  const count = fileCounter();
  const given = options.paths ?? (await defaultPaths(options, commit, parse));
  const { texts, entries } = await findTexts(given, commit, count);
  const paths = texts.map(({ name }) => name);
  const folder = folderOf(paths[0] ?? '');
  const { variables, warnings } = await readVariables(envPathOf(paths[0] ?? ''), entries, options, parse);
  const source = joinTexts(texts);
  const files: Record<string, string> = {};
  const tried = new Set<string>();
  for (let round = 1; ; round += 1) {
    const parsed = await parse.compose({ name: options.name, source, variables, files });
    const requested = parsed.missing.filter((path) => !tried.has(path));
    requested.forEach((path) => tried.add(path));
    if (tried.size > FILES_MAX || round > ROUNDS_MAX) {
      throw new SwarmError('too_large', `the stack references more than ${String(FILES_MAX)} files`);
    }
    const found = await readAll(folder, requested, commit, count);
    Object.assign(files, Object.fromEntries(found));
    if (found.length === 0) {
      const text = { name: options.name, source, ...usedOnly({ variables, files }, parsed) };
      return parsed.errors.length === 0
        ? { paths, text, warnings, builds: parsed.stack?.builds ?? [] }
        : {
            paths,
            text,
            warnings,
            builds: [],
            problem: composeError(parsed.errors.map((error) => withFilePosition(error, texts))),
          };
    }
  }
}

function fileCounter(): CountFile {
  let total = 0;
  return (path, data) => {
    total += data.length;
    if (total > FILES_BYTES_MAX) {
      throw new SwarmError(
        'too_large',
        `the files of a stack are limited to ${formatBytes(FILES_BYTES_MAX)} in total, which ${path} exceeds; put large files in an image or a volume`,
      );
    }
    return data;
  };
}

/** The files that Compose would use at the root of the repository. The empty path means the default file. */
async function defaultPaths(
  options: StackTextOptions,
  commit: CommitFiles,
  parse: StackParsers,
): Promise<readonly string[]> {
  const entries = await commit.read(['.env', ...OVERRIDE_FILE_NAMES]);
  const { variables } = await readVariables('.env', entries, options, parse);
  const { COMPOSE_FILE: named = '', COMPOSE_PATH_SEPARATOR: separator = '' } = variables;
  return named === ''
    ? ['', ...OVERRIDE_FILE_NAMES.filter((name) => entries.get(name)?.type === 'file').slice(0, 1)]
    : named
        .split(separator === '' ? ':' : separator, COMPOSE_FILES_MAX + 1)
        .map((path) => resolvePath('', path) ?? path);
}

async function findTexts(
  given: readonly string[],
  commit: CommitFiles,
  count: CountFile,
): Promise<{ texts: NamedText[]; entries: ReadonlyMap<string, GitEntry> }> {
  if (given.length > COMPOSE_FILES_MAX) {
    const message = `a stack can have at most ${String(COMPOSE_FILES_MAX)} Compose files; check its paths, and COMPOSE_FILE in .env`;
    throw new SwarmError('too_large', message);
  }
  const requested = given.map((path) => unwrap(checkPath(path)));
  const candidatesOf = (path: string): string[] => [
    ...(path === '' ? [] : [path]),
    ...COMPOSE_FILE_NAMES.map((name) => (path === '' ? name : `${path}/${name}`)),
  ];
  const places = requested.flatMap(candidatesOf);
  const entries = await commit.read([...new Set([...places, ...places.map(envPathOf)])]);
  const texts = requested.map((path) => {
    const found = candidatesOf(path).find((option) => entries.get(option)?.type === 'file');
    const entry = found === undefined ? undefined : entries.get(found);
    if (found === undefined || entry?.type !== 'file') {
      const message =
        path === ''
          ? `the repository has no ${COMPOSE_FILE_NAMES[0] ?? ''} or docker-compose.yml at its root; specify the path of the Compose file`
          : `the repository has no Compose file ${path}; check the branch, and specify the path from the root of the repository`;
      const fields = [{ path: 'paths', code: 'not_found', message: 'does not exist' }];
      throw new SwarmError('not_found', message, { fields });
    }
    return { name: found, text: unwrap(decodeText(count(found, requireContent(found, entry.data)), found)) };
  });
  return { texts, entries };
}

function envPathOf(path: string): string {
  const folder = folderOf(path);
  return folder === '' ? '.env' : `${folder}/.env`;
}

/** Returns the variables of a stack, with those of its `.env` file if that exists. */
async function readVariables(
  path: string,
  entries: ReadonlyMap<string, GitEntry>,
  { name, variables = {} }: StackTextOptions,
  parse: StackParsers,
): Promise<{ readonly variables: Record<string, string>; readonly warnings: readonly FieldProblem[] }> {
  const entry = entries.get(path);
  if (entry?.type !== 'file') {
    return { variables: { ...variables }, warnings: [] };
  }
  const source = unwrap(decodeText(requireContent(path, entry.data), path));
  const parsed = await parse.variables({ stack: name, path, source, variables });
  if ('problem' in parsed) {
    throw new SwarmError('invalid_argument', parsed.problem);
  }
  return {
    variables: { ...parsed.values, ...variables },
    warnings: parsed.warning === undefined ? [] : [{ path: '', code: 'compose', message: parsed.warning }],
  };
}

function usedOnly(
  given: { readonly variables: Record<string, string>; readonly files: Record<string, string> },
  { stack }: ParsedCompose,
): typeof given {
  const only = (all: Record<string, string>, used: ReadonlySet<string>): Record<string, string> =>
    Object.fromEntries(Object.entries(all).filter(([key]) => used.has(key)));
  return stack === undefined
    ? given
    : {
        variables: only(given.variables, new Set(stack.variables)),
        files: only(given.files, new Set(stack.files)),
      };
}

/**
 * Returns the Base64 content for each path as written, or a listing for a path that ends in `/`. Paths outside the
 * repository are omitted.
 */
async function readAll(
  folder: string,
  requested: readonly string[],
  commit: CommitFiles,
  count: CountFile,
): Promise<(readonly [string, string])[]> {
  const places = requested.flatMap((path) => {
    const place = resolvePath(folder, path);
    return place === undefined ? [] : [{ path, place, isListing: path.endsWith('/') }];
  });
  const found: (readonly [string, string])[] = [];
  for (const { path, place } of places.filter(({ isListing }) => isListing)) {
    const listed = await commit.list(place);
    if (listed !== undefined) {
      found.push([path, Buffer.from(count(path, formatListing(listed))).toString('base64')]);
    }
  }
  const files = places.filter(({ place, isListing }) => !isListing && place !== '');
  const entries = await commit.read([...new Set(files.map(({ place }) => place))]);
  for (const { path, place } of files) {
    const entry = entries.get(place);
    if (entry?.type === 'file') {
      found.push([path, Buffer.from(count(path, requireContent(place, entry.data))).toString('base64')]);
    }
  }
  return found;
}

/** Resolves a referenced path against `folder`. Returns undefined if it leaves the repository. */
export function resolvePath(folder: string, path: string): string | undefined {
  if (/^[/~]/.test(path)) {
    return undefined;
  }
  const segments = folder === '' ? [] : folder.split('/');
  for (const segment of path.split('/')) {
    if (segment === '..') {
      if (segments.pop() === undefined) {
        return undefined;
      }
    } else if (segment !== '' && segment !== '.') {
      segments.push(segment);
    }
  }
  const place = checkPath(segments.join('/'));
  return place.ok ? place.value : undefined;
}

/** Converts a position in the joined text to one in the original file. */
function withFilePosition(
  { path, code, message, line, column = 1 }: FieldProblem,
  texts: readonly NamedText[],
): FieldProblem {
  if (line === undefined) {
    return { path, code, message };
  }
  const place = locateInTexts(texts, line);
  return { path, code, message: `${place.name}:${String(place.line)}:${String(column)}: ${message}` };
}
