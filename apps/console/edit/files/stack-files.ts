import { decodeText } from '@skep/kernel/decode-text';

import { variablesOf } from './variables.ts';

export interface LocalFile {
  /** The file name, with its directories if available. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** Files by their role in a stack. */
export interface ClassifiedFiles {
  /** Compose files in merge order. If empty, the editor text is kept. */
  readonly layers: readonly LocalFile[];
  /** Files with variable values. */
  readonly environments: readonly LocalFile[];
  /** Files that the compose text may reference. */
  readonly others: readonly LocalFile[];
}

/** The manager's limit for a stack's source, in UTF-8 bytes. */
export const SOURCE_BYTES_MAX = 512 * 1024;
/** The manager's limit for one file, before base64 encoding. */
export const FILE_BYTES_MAX = 1_125_000;

function nameOf({ path }: LocalFile): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Decodes UTF-8, or UTF-16 with a BOM as Windows writes it. Returns `undefined` for binary data. */
export function textOf({ path, bytes }: LocalFile): string | undefined {
  const text = decodeText(bytes, path);
  return text.ok ? text.value : undefined;
}

/** Returns the merge rank: the base compose file first, overrides last. */
function layerRank(file: LocalFile): number {
  const name = nameOf(file);
  return /^(?:docker-)?compose\.ya?ml$/i.test(name) ? 0 : /override/i.test(name) ? 2 : 1;
}

/** Matches by base name, whatever directory the text uses. */
function references(text: string, file: LocalFile): boolean {
  return text.includes(nameOf(file));
}

/** Classifies files into compose files, variable files and the rest. `text` is the editor's content. */
export function classifyFiles(files: readonly LocalFile[], text: string): ClassifiedFiles {
  const isEnvironment = (file: LocalFile) => /^\.env(?:\.|$)|\.env$/i.test(nameOf(file));
  const candidates = files
    .filter((file) => /\.ya?ml$/i.test(nameOf(file)))
    .toSorted((a, b) => layerRank(a) - layerRank(b) || (a.path < b.path ? -1 : 1));
  const isCompose = (file: LocalFile) =>
    candidates.length === 1 || /^(?:services|include)\s*:/m.test(textOf(file) ?? '');
  const isReferenced = (file: LocalFile) =>
    [text, ...candidates.map((other) => (other === file ? '' : (textOf(other) ?? '')))].some((other) =>
      references(other, file),
    );
  // The base file stays a layer even if a comment in an override mentions it.
  const layers = candidates.filter(
    (file) => isCompose(file) && (layerRank(file) === 0 || !isReferenced(file)),
  );
  const source = layers.length === 0 ? text : joinLayers(layers);
  const rest = files.filter((file) => !layers.includes(file));
  const environments = rest.filter(
    (file) => isEnvironment(file) && (nameOf(file) === '.env' || !references(source, file)),
  );
  return { layers, environments, others: rest.filter((file) => !environments.includes(file)) };
}

/** Joins compose files into one multi-document text, whose documents merge in the same order. */
export function joinLayers(layers: readonly LocalFile[]): string {
  return layers.map((file) => textOf(file) ?? '').join('\n---\n');
}

/** Derives a stack name from a file name, or from its directory if the file has a generic name. */
export function suggestedName({ path }: LocalFile): string | undefined {
  const [name = '', folder] = path.split('/').toReversed();
  const stem = name.replace(/(?:\.stack)?\.ya?ml$/i, '');
  const found = /^(?:docker-)?(?:compose|stack)$/i.test(stem) ? folder : stem;
  return found?.replace(/[^a-zA-Z0-9-_]+/g, '-').replace(/^-+|-+$/g, '') || undefined;
}

/** Finds the file for a referenced path: the one with the longest common path suffix. */
function findFile(path: string, files: readonly LocalFile[]): LocalFile | undefined {
  const segments = path.split('/').toReversed();
  const commonSuffixLength = (file: LocalFile) => {
    const steps = file.path.split('/').toReversed();
    const other = segments.findIndex((step, at) => step !== steps[at]);
    return other === -1 ? segments.length : other;
  };
  return files
    .filter((file) => commonSuffixLength(file) > 0)
    .toSorted((a, b) => commonSuffixLength(b) - commonSuffixLength(a))
    .at(0);
}

/** Returns the file's path relative to its first ancestor with the base name of `folder`. */
function relativePath(folder: string, { path }: LocalFile): string | undefined {
  const steps = path.split('/');
  const at = steps.indexOf(folder.slice(folder.lastIndexOf('/') + 1));
  return at === -1 || at === steps.length - 1 ? undefined : steps.slice(at + 1).join('/');
}

/**
 * Matches local files to the paths that the manager requested. A trailing `/` marks a bind mount, which can be a file
 * or a directory.
 */
export function matchFiles(
  requested: readonly string[],
  files: readonly LocalFile[],
): readonly (readonly [string, LocalFile])[] {
  return requested.flatMap((requestedPath): (readonly [string, LocalFile])[] => {
    const path = requestedPath.replace(/\/$/, '');
    const file = findFile(path, files);
    if (file !== undefined || path === requestedPath) {
      return file === undefined ? [] : [[path, file]];
    }
    return files.flatMap((one) => {
      const relative = relativePath(path, one);
      return relative === undefined ? [] : [[`${path}/${relative}`, one] as const];
    });
  });
}

/** Assigns the files that the user picked for a path, regardless of their names. */
export function assignPickedFiles(
  requestedPath: string,
  chosen: readonly LocalFile[],
): readonly (readonly [string, LocalFile])[] {
  const path = requestedPath.replace(/\/$/, '');
  const [first] = chosen;
  const extensionOf = (name: string) => /\.[^./]*$/.exec(name)?.[0];
  const isFile =
    path === requestedPath || (chosen.length === 1 && extensionOf(first?.path ?? '') === extensionOf(path));
  return isFile
    ? chosen.slice(0, 1).map((file) => [path, file] as const)
    : chosen.map((file) => [`${path}/${nameOf(file)}`, file] as const);
}

/** Returns the requested paths that were not sent. `.env` files are optional. */
export function missingPaths(requested: readonly string[], sent: readonly string[]): readonly string[] {
  return requested.filter((requestedPath) => {
    const path = requestedPath.replace(/\/$/, '');
    return !/(?:^|\/)\.env$/.test(path) && !sent.some((one) => one === path || one.startsWith(`${path}/`));
  });
}

/** Returns whether any text mentions a segment of the path. */
export function isPathReferenced(path: string, texts: readonly string[]): boolean {
  const steps = path.split('/').filter((step) => !/^\.*$/.test(step));
  return texts.some((text) => steps.some((step) => text.includes(step)));
}

/** Returns only the variables that the stack uses, so that no others leave the browser. */
export function usedVariables(
  texts: readonly string[],
  values: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const names = new Set(texts.flatMap((text) => variablesOf(text).map(({ name }) => name)));
  // Compose reads this variable although the text does not reference it.
  names.add('COMPOSE_PROFILES');
  return Object.fromEntries(Object.entries(values).filter(([name]) => names.has(name)));
}
