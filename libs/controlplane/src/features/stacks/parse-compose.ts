import { parseStack, type DeployedDirectories, type Diagnostic, type StackSpecs } from '@skep/compose';
import { editCompose, type ComposeEdit, type EditedCompose } from '@skep/compose/edit';
import type { FieldProblem } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

/** A Compose file as the API receives it. */
export interface ComposeText {
  readonly name: string;
  readonly source: string;
  /** Set if the file describes a single service. `name` is then the name of its stack. */
  readonly service?: string | undefined;
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** Base64 content, by the path as written in the Compose file. */
  readonly files?: Readonly<Record<string, string>> | undefined;
  /** Also parses the `build` sections. */
  readonly isBuilding?: boolean | undefined;
  /** Added by the manager. */
  readonly directories?: DeployedDirectories | undefined;
}

/** The existing secrets and configs of a stack: the path of the source file, by name. */
export type ExistingPayloads = ReadonlyMap<string, string | undefined>;

export interface ParsedCompose {
  /** Absent when there are errors. */
  readonly stack?: StackSpecs;
  readonly errors: readonly FieldProblem[];
  readonly warnings: readonly FieldProblem[];
  /** Referenced files that the request did not include. Some may be optional. */
  readonly missing: readonly string[];
}

/**
 * Parses a Compose file. Each diagnostic has a line and column. A large file takes seconds, so the manager calls this
 * through `ComposeReader`.
 */
export function parseCompose(text: ComposeText, kept: ExistingPayloads): ParsedCompose {
  const files =
    text.files === undefined
      ? undefined
      : Object.entries(text.files).map(
          ([path, base64]) => [path, new Uint8Array(Buffer.from(base64, 'base64'))] as const,
        );
  const result = parseStack(
    defined({
      name: text.name,
      text: text.source,
      service: text.service,
      variables: text.variables,
      files: files === undefined ? undefined : Object.fromEntries(files),
      kept,
      directories: text.directories,
      isBuilding: text.isBuilding,
    }),
  );
  return {
    ...(result.ok ? { stack: result.stack } : {}),
    errors: result.diagnostics.filter(({ severity }) => severity === 'error').map(toFieldProblem),
    warnings: result.diagnostics.filter(({ severity }) => severity === 'warning').map(toFieldProblem),
    missing: result.missing,
  };
}

export function composeError(errors: readonly FieldProblem[]): SwarmError {
  const [first] = errors;
  const position =
    first?.line === undefined ? '' : `line ${String(first.line)}, column ${String(first.column ?? 1)}: `;
  const path =
    first?.path.startsWith('services.') === true && !first.message.includes(first.path)
      ? ` (${first.path})`
      : '';
  const more = errors.length > 1 ? ` (and ${String(errors.length - 1)} more)` : '';
  return new SwarmError(
    'invalid_argument',
    `${position}${first?.message ?? 'the stack is not valid'}${path}${more}`,
    {
      details: { diagnostics: errors.slice(0, 100) },
    },
  );
}

/** A position in another file goes into the message, because clients apply `line` and `column` to the main file. */
function toFieldProblem({ path, message, file, line, column }: Diagnostic): FieldProblem {
  return file === undefined
    ? { path, code: 'compose', message, line, column }
    : { path, code: 'compose', message: `${file}:${String(line)}:${String(column)}: ${message}` };
}

/** Returns undefined if the file has a layout that cannot be edited. */
export function tryEditCompose(edit: ComposeEdit): EditedCompose | undefined {
  try {
    return editCompose(edit);
  } catch {
    return undefined;
  }
}
