import { variablesOf } from './variables.ts';

/** A file that someone dropped or chose. */
export interface GivenFile {
  /** Its name, behind its folders where those are known. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** What files are to a stack. */
export interface SortedFiles {
  /** Compose files, each to be laid over the one before; empty: the text stays. */
  readonly layers: readonly GivenFile[];
  /** Files with values for variables. */
  readonly environments: readonly GivenFile[];
  /** What the text may speak of. */
  readonly others: readonly GivenFile[];
}

/** Largest text of a stack that the manager takes, in UTF-8. */
export const SOURCE_BYTES_MAX = 512 * 1024;
/** The manager takes as much of a file, in base64. */
export const FILE_BYTES_MAX = 1_125_000;

function nameOf({ path }: GivenFile): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Text in UTF-8, or in UTF-16 as Windows writes it; undefined: no text. */
export function textOf({ bytes }: GivenFile): string | undefined {
  const [first, second] = bytes;
  const encoding =
    first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** The file that others are laid over comes first, then by name; `override` says itself where it belongs. */
function layerOf(file: GivenFile): number {
  const name = nameOf(file);
  return /^(?:docker-)?compose\.ya?ml$/i.test(name) ? 0 : /override/i.test(name) ? 2 : 1;
}

/** A text speaks of a file by its name, whatever folder it stands in there. */
function speaksOf(text: string, file: GivenFile): boolean {
  return text.includes(nameOf(file));
}

/** Tells compose files, values and the rest apart. `text` is the one in the editor. */
export function sortFiles(given: readonly GivenFile[], text: string): SortedFiles {
  const isEnvironment = (file: GivenFile) => /^\.env(?:\.|$)|\.env$/i.test(nameOf(file));
  const candidates = given
    .filter((file) => /\.ya?ml$/i.test(nameOf(file)))
    .toSorted((a, b) => layerOf(a) - layerOf(b) || (a.path < b.path ? -1 : 1));
  const isCompose = (file: GivenFile) =>
    candidates.length === 1 || /^(?:services|include)\s*:/m.test(textOf(file) ?? '');
  const isNamed = (file: GivenFile) =>
    [text, ...candidates.map((other) => (other === file ? '' : (textOf(other) ?? '')))].some((other) =>
      speaksOf(other, file),
    );
  // Overrides tell in remarks what they are laid over.
  const layers = candidates.filter((file) => isCompose(file) && (layerOf(file) === 0 || !isNamed(file)));
  const whole = layers.length === 0 ? text : joinLayers(layers);
  const rest = given.filter((file) => !layers.includes(file));
  const environments = rest.filter(
    (file) => isEnvironment(file) && (nameOf(file) === '.env' || !speaksOf(whole, file)),
  );
  return { layers, environments, others: rest.filter((file) => !environments.includes(file)) };
}

/** Several files as the one text that means the same: documents of one text are laid one over the other. */
export function joinLayers(layers: readonly GivenFile[]): string {
  return layers.map((file) => textOf(file) ?? '').join('\n---\n');
}

/** The stack's name that a file suggests; files that all stacks have suggest none. */
export function suggestedName({ path }: GivenFile): string | undefined {
  const [name = '', folder] = path.split('/').toReversed();
  const own = name.replace(/(?:\.stack)?\.ya?ml$/i, '');
  const found = /^(?:docker-)?(?:compose|stack)$/i.test(own) ? folder : own;
  return found?.replace(/[^a-zA-Z0-9-_]+/g, '-').replace(/^-+|-+$/g, '') || undefined;
}

/** Of files at hand, the one meant by a path in a text: the same name, and as many of its folders as possible. */
function findFile(path: string, given: readonly GivenFile[]): GivenFile | undefined {
  const wanted = path.split('/').toReversed();
  const sameSteps = (file: GivenFile) => {
    const steps = file.path.split('/').toReversed();
    const other = wanted.findIndex((step, at) => step !== steps[at]);
    return other === -1 ? wanted.length : other;
  };
  return given
    .filter((file) => sameSteps(file) > 0)
    .toSorted((a, b) => sameSteps(b) - sameSteps(a))
    .at(0);
}

/** The way from a folder of this name, wherever that lies, to a file in it. */
function wayFrom(folder: string, { path }: GivenFile): string | undefined {
  const steps = path.split('/');
  const at = steps.indexOf(folder.slice(folder.lastIndexOf('/') + 1));
  return at === -1 || at === steps.length - 1 ? undefined : steps.slice(at + 1).join('/');
}

/**
 * Files at hand by the paths that the manager asked for. A path with `/` at its end is mounted by a service: there may
 * lie a file, or a folder.
 */
export function placeFiles(
  asked: readonly string[],
  given: readonly GivenFile[],
): readonly (readonly [string, GivenFile])[] {
  return asked.flatMap((wanted): (readonly [string, GivenFile])[] => {
    const path = wanted.replace(/\/$/, '');
    const file = findFile(path, given);
    if (file !== undefined || path === wanted) {
      return file === undefined ? [] : [[path, file]];
    }
    return given.flatMap((one) => {
      const way = wayFrom(path, one);
      return way === undefined ? [] : [[`${path}/${way}`, one] as const];
    });
  });
}

/** Where files belong that someone chose for a path, whatever they are called. */
export function placeChosen(
  wanted: string,
  chosen: readonly GivenFile[],
): readonly (readonly [string, GivenFile])[] {
  const path = wanted.replace(/\/$/, '');
  const [first] = chosen;
  const kindOf = (name: string) => /\.[^./]*$/.exec(name)?.[0];
  const isFile = path === wanted || (chosen.length === 1 && kindOf(first?.path ?? '') === kindOf(path));
  return isFile
    ? chosen.slice(0, 1).map((file) => [path, file] as const)
    : chosen.map((file) => [`${path}/${nameOf(file)}`, file] as const);
}

/** What was asked for and is not there; `.env` files are read where there are any, and missed nowhere. */
export function stillMissing(asked: readonly string[], sent: readonly string[]): readonly string[] {
  return asked.filter((wanted) => {
    const path = wanted.replace(/\/$/, '');
    return !/(?:^|\/)\.env$/.test(path) && !sent.some((one) => one === path || one.startsWith(`${path}/`));
  });
}

/** Whether a text still speaks of a path, or of a folder on the way to it. */
export function isSpokenOf(path: string, texts: readonly string[]): boolean {
  const steps = path.split('/').filter((step) => !/^\.*$/.test(step));
  return texts.some((text) => steps.some((step) => text.includes(step)));
}

/** The values that a stack uses, of all that are known: nothing else leaves the browser. */
export function usedVariables(
  texts: readonly string[],
  known: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const names = new Set(texts.flatMap((text) => variablesOf(text).map(({ name }) => name)));
  // Profiles are no part of the text.
  names.add('COMPOSE_PROFILES');
  return Object.fromEntries(Object.entries(known).filter(([name]) => names.has(name)));
}
