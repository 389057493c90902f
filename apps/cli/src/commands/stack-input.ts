import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

import {
  COMPOSE_FILE_NAMES,
  STACK_FOLDER,
  decodeText,
  joinTexts,
  parseEnvFile,
  parseStack,
  placeInTexts,
  type Diagnostic,
  type NamedText,
  type StackSpecs,
} from '@skep/compose';
import { SwarmError, unwrap } from '@skep/kernel';

import { note } from '../output.ts';
import { listMounted } from './mounted-files.ts';
import { readBytes } from './read-bytes.ts';
import type { Told } from './stack-plan.ts';

export interface FileOptions {
  readonly composeFile?: readonly string[];
  readonly env?: readonly string[];
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
  /** False: nothing is built, and the images that are there are run. */
  readonly build?: boolean;
}

/** What a deploy or plan sends. */
export interface StackText {
  readonly source: string;
  readonly variables: Record<string, string>;
  readonly files: Record<string, string>;
}

export interface StackInput extends StackText, Pick<StackSpecs, 'builds' | 'builtNames'> {
  /** Where the paths in the text begin. */
  readonly folder: string;
  /** The warnings that were printed: the manager makes them too. */
  readonly told: readonly Told[];
}

const STANDARD_INPUT = '-';

/**
 * Reads the compose files and the files they speak of, and checks them here already: errors come with line and column
 * before anything is sent.
 */
export function readInput(name: string, options: FileOptions): StackInput {
  const texts = (options.composeFile ?? [findFile()]).map((name) => ({ name, text: readText(name) }));
  const [first] = texts;
  const folder =
    first === undefined || first.name === STANDARD_INPUT ? process.cwd() : dirname(resolve(first.name));
  const variables = readVariables(folder, options);
  const isBuilding = options.build !== false;
  const source = joinTexts(texts);
  const files: Record<string, Uint8Array> = {};
  const tried = new Set<string>();
  for (;;) {
    const result = parseStack({ name, text: source, variables, files, isBuilding });
    const wanted = result.missing.filter((path) => !tried.has(path));
    wanted.forEach((path) => {
      tried.add(path);
      Object.assign(files, readNamed(folder, path));
    });
    if (Object.keys(files).some((path) => wanted.includes(path))) {
      continue;
    }
    const told = tell(result.diagnostics, texts, isBuilding);
    if (!result.ok) {
      throw refusal(result.diagnostics, texts);
    }
    const { stack } = result;
    const used = Object.entries(variables).filter(([key]) => stack.variables.includes(key));
    const sent = Object.entries(files)
      .filter(([path]) => stack.files.includes(path))
      .map(([path, bytes]) => [path, Buffer.from(bytes).toString('base64')] as const);
    const { builds, builtNames } = stack;
    return {
      ...{ source, variables: Object.fromEntries(used), files: Object.fromEntries(sent) },
      ...{ told, folder, builds, builtNames },
    };
  }
}

function findFile(): string {
  const found = COMPOSE_FILE_NAMES.find((file) => existsSync(file));
  if (found === undefined) {
    const message = `there is no ${COMPOSE_FILE_NAMES[0] ?? ''} or docker-compose.yml in this folder; name the file with -c`;
    throw new SwarmError('invalid_argument', message);
  }
  return found;
}

/** Whether a diagnostic says that managers build nothing. */
const isOfBuild = ({ code }: Diagnostic): boolean => code === 'not_built';

/**
 * Prints the warnings. Answers them as managers word them: a place in an included file is in the message. That managers build
 * nothing is not said to who builds, and left to them where an image may be there.
 */
function tell(diagnostics: readonly Diagnostic[], texts: readonly NamedText[], isBuilding: boolean): Told[] {
  const warnings = diagnostics.filter(
    (diagnostic) => diagnostic.severity === 'warning' && (isBuilding || !isOfBuild(diagnostic)),
  );
  return warnings.map((diagnostic) => {
    if (!isOfBuild(diagnostic)) {
      note(formatDiagnostic(diagnostic, texts));
    }
    const { path, message, file, line, column } = diagnostic;
    const place = file === undefined ? '' : `${file}:${String(line)}:${String(column)}: `;
    return { path, message: `${place}${message}` };
  });
}

function refusal(diagnostics: readonly Diagnostic[], texts: readonly NamedText[]): SwarmError {
  const errors = diagnostics.filter(({ severity }) => severity === 'error');
  const lines = errors.map((diagnostic) => formatDiagnostic(diagnostic, texts));
  return new SwarmError('invalid_argument', lines.join('\n'));
}

function formatDiagnostic(diagnostic: Diagnostic, texts: readonly NamedText[]): string {
  const { severity, path, message, column } = diagnostic;
  const { file, line } = placeOf(diagnostic, texts);
  return `${file}:${String(line)}:${String(column)}: ${severity}: ${path === '' ? '' : `${path}: `}${message}`;
}

/** Remarks on an included file have its name already. */
function placeOf(
  { file, line }: Diagnostic,
  texts: readonly NamedText[],
): { readonly file: string; readonly line: number } {
  if (file !== undefined) {
    return { file, line };
  }
  const place = placeInTexts(texts, line);
  return { file: place.name === STANDARD_INPUT ? 'standard input' : place.name, line: place.line };
}

/** A text that people brought, however it is saved. @throws SwarmError that names the file. */
export function readText(file: string): string {
  return unwrap(decodeText(readBytes(file), file === STANDARD_INPUT ? 'standard input' : file));
}

/** Variables that flags give word for word. */
export function flaggedVariables({ env = [], profile }: FileOptions): Record<string, string> {
  const given = env.map((item) => {
    const [key = '', ...value] = item.split('=');
    return [key, value.join('=')] as const;
  });
  return {
    ...Object.fromEntries(given),
    ...(profile === undefined ? {} : { COMPOSE_PROFILES: profile.join() }),
  };
}

/** What is given with the command comes first, then the environment, then files. */
function readVariables(folder: string, options: FileOptions): Record<string, string> {
  const outside = new Map([[STACK_FOLDER, folder]]);
  for (const [key, value] of Object.entries(process.env)) {
    if (value !== undefined) {
      outside.set(key, value);
    }
  }
  for (const [key, value] of Object.entries(flaggedVariables(options))) {
    outside.set(key, value);
  }
  const variables = new Map<string, string>();
  const beside = join(folder, '.env');
  for (const file of options.envFile ?? (existsSync(beside) ? [beside] : [])) {
    const { values, problems } = parseEnvFile(readText(file), { valueOf: (key) => outside.get(key) });
    problems.forEach(({ line, message }) => {
      note(`${file}:${String(line)}: warning: ${message}`);
    });
    values.forEach((value, key) => variables.set(key, value));
  }
  outside.forEach((value, key) => variables.set(key, value));
  return Object.fromEntries(variables);
}

/**
 * A file that the text speaks of, or with `/` behind it what lies at a mounted path. One that cannot be read is named by
 * the check, at the line that wants it.
 */
function readNamed(folder: string, path: string): Record<string, Uint8Array> {
  const place = resolve(folder, path.replace(/^~(?=\/)/, homedir()));
  try {
    const bytes = path.endsWith('/') ? listMounted(place) : readFileSync(place);
    return bytes === undefined ? {} : { [path]: bytes };
  } catch {
    return {};
  }
}
