import { parseStack, type Diagnostic, type StackSpecs } from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

/** A compose text as the API receives it. */
export interface ComposeText {
  readonly name: string;
  readonly source: string;
  /** The one service that the text is of; `name` is that of its stack then. */
  readonly service?: string | undefined;
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** Base64, by the path as written in the text. */
  readonly files?: Readonly<Record<string, string>> | undefined;
}

/** Names of the secrets and configs that a stack has, each with the file that it was made of. */
export type KeptPayloads = ReadonlyMap<string, string | undefined>;

export interface ComposeReading {
  /** Absent when there are errors. */
  readonly stack?: StackSpecs;
  readonly errors: readonly FieldProblem[];
  readonly warnings: readonly FieldProblem[];
  /** Paths of files that the text speaks of and that did not come along; some may not be needed. */
  readonly missing: readonly string[];
}

/**
 * Reads a compose text; every remark has its line and column.
 * Takes seconds for large texts: see compose-reader.ts.
 */
export function readCompose(text: ComposeText, kept: KeptPayloads): ComposeReading {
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
    }),
  );
  return {
    ...(result.ok ? { stack: result.stack } : {}),
    errors: result.diagnostics.filter(({ severity }) => severity === 'error').map(toFieldProblem),
    warnings: result.diagnostics.filter(({ severity }) => severity === 'warning').map(toFieldProblem),
    missing: result.missing,
  };
}

/** The refusal of a text, with all its errors. */
export function composeError(errors: readonly FieldProblem[]): SwarmError {
  const [first] = errors;
  const place =
    first?.line === undefined ? '' : `line ${String(first.line)}, column ${String(first.column ?? 1)}: `;
  const path =
    first?.path.startsWith('services.') === true && !first.message.includes(first.path)
      ? ` (${first.path})`
      : '';
  const more = errors.length > 1 ? ` (and ${String(errors.length - 1)} more)` : '';
  return new SwarmError(
    'invalid_argument',
    `${place}${first?.message ?? 'the stack is not valid'}${path}${more}`,
    {
      details: { diagnostics: errors.slice(0, 100) },
    },
  );
}

/** A place in another file than the stack's text is told in words: whoever has the text would look there. */
function toFieldProblem({ path, message, file, line, column }: Diagnostic): FieldProblem {
  return file === undefined
    ? { path, code: 'compose', message, line, column }
    : { path, code: 'compose', message: `${file}:${String(line)}:${String(column)}: ${message}` };
}
