import { readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';

import {
  describeUnset,
  findProject,
  joinTexts,
  parseStack,
  locateInTexts,
  type Diagnostic,
  type NamedText,
  type Project,
  type StackSpecs,
} from '@skep/compose';
import { SwarmError } from '@skep/kernel';

import { keyValues } from '../../flags/parse.ts';
import { note } from '../../terminal/output.ts';
import { readText } from '../read-bytes.ts';
import { fileSetVariable } from './file-set.ts';
import { listMounted } from './mounted-files.ts';
import { printDeferred, type LocalWarning } from './plan.ts';

export interface FileOptions {
  readonly composeFile?: readonly string[];
  readonly env?: readonly string[];
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
  /** False for `--no-build`, which uses existing images. */
  readonly build?: boolean;
}

/** The request body of a deploy or plan. */
export interface StackText {
  readonly source: string;
  readonly variables: Record<string, string>;
  readonly files: Record<string, string>;
}

export interface StackInput extends StackText, Pick<StackSpecs, 'builds' | 'builtNames'> {
  /** The base directory for relative paths. */
  readonly folder: string;
  readonly texts?: readonly NamedText[];
  /** The warnings that the CLI prints itself. The manager returns them too. */
  readonly warnings: readonly LocalWarning[];
}

const STANDARD_INPUT = '-';

/**
 * Reads the Compose files and the files they reference. Validates them locally, so that errors have a line and column
 * before anything is sent.
 */
export function readInput(name: string, options: FileOptions): StackInput {
  const project = readProject(name, options);
  const { folder, variables } = project;
  const texts = project.files.map((name) => ({ name, text: readText(name) }));
  const isBuilding = options.build !== false;
  const source = joinTexts(texts);
  const files: Record<string, Uint8Array> = {};
  const tried = new Set<string>();
  for (;;) {
    const result = parseStack({ name, text: source, variables, files, isBuilding });
    const unread = result.missing.filter((path) => !tried.has(path));
    unread.forEach((path) => {
      tried.add(path);
      Object.assign(files, readReferenced(folder, path));
    });
    if (Object.keys(files).some((path) => unread.includes(path))) {
      continue;
    }
    warnAboutEnvFiles(project, Object.keys(files));
    const warnings = reportWarnings(result.diagnostics, texts, isBuilding);
    if (!result.ok) {
      printDeferred(warnings);
      throw validationError(result.diagnostics, texts);
    }
    const { stack } = result;
    const used = Object.entries(variables).filter(([key]) => stack.variables.includes(key));
    const sent = Object.entries(files)
      .filter(([path]) => stack.files.includes(path))
      .map(([path, bytes]) => [path, Buffer.from(bytes).toString('base64')] as const);
    const { builds, builtNames } = stack;
    return {
      source,
      variables: { ...Object.fromEntries(used), ...fileSetVariable(project) },
      files: Object.fromEntries(sent),
      warnings,
      texts,
      folder,
      builds,
      builtNames,
    };
  }
}

/** Flags take precedence over the environment, and the environment over env files. */
function readProject(name: string, options: FileOptions): Project {
  const { composeFile, envFile } = options;
  const inherited = Object.entries(process.env).map(([key, value = '']) => [key, value] as const);
  const env = { HOME: homedir(), ...Object.fromEntries(inherited), ...variablesFromFlags(options) };
  const project = findProject({ name, cwd: process.cwd(), env, composeFile, envFile, isFile, readText });
  if (composeFile === undefined && (project.files.length > 1 || project.folder !== process.cwd())) {
    note(`using ${project.files.join(', ')}`);
  }
  return project;
}

/** A named pipe counts: password managers provide `.env` as one. */
function isFile(path: string): boolean {
  try {
    return !statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** The stack's own diagnostics cover the files in `referenced`. */
function warnAboutEnvFiles({ envFiles, folder }: Project, referenced: readonly string[]): void {
  for (const [file, { problems, unset }] of envFiles) {
    if (unset.length > 0 && !referenced.some((path) => resolve(folder, path) === resolve(file))) {
      note(`warning: ${describeUnset(file, unset)}`);
    }
    problems.forEach(({ line, message }) => {
      note(`${file}:${String(line)}: warning: ${message}`);
    });
  }
}

/** Whether a diagnostic is the warning that a deploy builds no images. */
const isNotBuiltWarning = ({ code }: Diagnostic): boolean => code === 'not_built';

/**
 * Prints the dangerous warnings and defers the others. Returns them in the managers' wording, where the message
 * includes the location in an included file.
 * The `not_built` warning is never printed here: it does not apply when the CLI builds, and otherwise the managers know
 * whether the image exists.
 */
function reportWarnings(
  diagnostics: readonly Diagnostic[],
  texts: readonly NamedText[],
  isBuilding: boolean,
): LocalWarning[] {
  const warnings = diagnostics.filter(
    (diagnostic) => diagnostic.severity === 'warning' && (isBuilding || !isNotBuiltWarning(diagnostic)),
  );
  return warnings.map((diagnostic) => {
    const text = formatDiagnostic(diagnostic, texts);
    const isDeferred = diagnostic.isDangerous !== true && !isNotBuiltWarning(diagnostic);
    if (diagnostic.isDangerous === true) {
      note(text);
    }
    const { path, message, file, line, column } = diagnostic;
    const location = file === undefined ? '' : `${file}:${String(line)}:${String(column)}: `;
    return { path, message: `${location}${message}`, ...(isDeferred ? { deferred: text } : {}) };
  });
}

function validationError(diagnostics: readonly Diagnostic[], texts: readonly NamedText[]): SwarmError {
  const errors = diagnostics.filter(({ severity }) => severity === 'error');
  const lines = errors.map((diagnostic) => formatDiagnostic(diagnostic, texts));
  return new SwarmError('invalid_argument', lines.join('\n'));
}

function formatDiagnostic(diagnostic: Diagnostic, texts: readonly NamedText[]): string {
  const { severity, path, message, column } = diagnostic;
  const { file, line } = locate(diagnostic, texts);
  const key = `${path.split('.').at(-1) ?? ''}: `;
  return `${file}:${String(line)}:${String(column)}: ${severity}: ${path === '' ? '' : `${path}: `}${message.startsWith(key) ? message.slice(key.length) : message}`;
}

/** A diagnostic in an included file already has its file name. */
function locate(
  { file, line }: Diagnostic,
  texts: readonly NamedText[],
): { readonly file: string; readonly line: number } {
  if (file !== undefined) {
    return { file, line };
  }
  const location = locateInTexts(texts, line);
  return { file: location.name === STANDARD_INPUT ? 'standard input' : location.name, line: location.line };
}

/** Returns the variables that `--env` and `--profile` set. */
export function variablesFromFlags({ env, profile }: FileOptions): Record<string, string> {
  return { ...keyValues(env), ...(profile === undefined ? {} : { COMPOSE_PROFILES: profile.join() }) };
}

/**
 * Reads a referenced file, or lists a mounted path if it ends in `/`. Skips an unreadable file, which validation
 * reports at the referencing line.
 */
function readReferenced(folder: string, path: string): Record<string, Uint8Array> {
  const location = resolve(folder, path.replace(/^~(?=\/)/, homedir()));
  try {
    const bytes = path.endsWith('/') ? listMounted(location) : readFileSync(location);
    return bytes === undefined ? {} : { [path]: bytes };
  } catch {
    return {};
  }
}
