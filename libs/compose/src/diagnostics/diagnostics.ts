/** An error or warning about a Compose file. Lines and columns start at 1. */
export interface Diagnostic {
  readonly severity: 'error' | 'warning';
  /** The file name, unless it is the main Compose file. */
  readonly file?: string;
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  /** The path in the document, such as `services.web.ports[0]`. */
  readonly path: string;
  /** Set for the diagnostics that programs handle. `not_built`: the deploy does not build the service's image. */
  readonly code?: 'not_built';
  /** Set on warnings about a changed value or a risk to data. They are listed first. */
  readonly isDangerous?: true;
  readonly message: string;
}

/** Maximum diagnostics per stack. */
export const DIAGNOSTICS_MAX = 100;

/** A path in a document, as mapping keys and list indexes. */
export type DocumentPath = readonly (string | number)[];

/** A range of offsets in a source file. */
export interface SourceLocation {
  readonly text: { readonly file?: string; position(offset: number): { line: number; column: number } };
  readonly range: readonly [number, number];
}

/** A diagnostic whose path is not yet resolved to a source position. */
export interface Finding {
  readonly severity: 'error' | 'warning';
  readonly path: DocumentPath;
  readonly code?: NonNullable<Diagnostic['code']>;
  /** Points at the key instead of its value. */
  readonly atKey?: boolean;
  /** An explicit location, for something that is not in the final document and so cannot be found by `path`. */
  readonly place?: SourceLocation;
  readonly message: string;
  readonly isDangerous?: true;
  /** Warnings with the same `summary` become one, which lists their subjects. */
  readonly group?: { readonly summary: string; readonly subject: string };
}

export type Report = (finding: Finding) => void;

/** Formats a path for display: `services.web.ports[0]`. */
export function formatPath(path: DocumentPath): string {
  return path.reduce<string>((text, step) => {
    if (typeof step === 'number') {
      return `${text}[${String(step)}]`;
    }
    return text === '' ? step : `${text}.${step}`;
  }, '');
}

export function toDiagnostic(
  { severity, path, code, isDangerous, message }: Finding,
  { text, range: [start, end] }: SourceLocation,
): Diagnostic {
  const from = text.position(start);
  const to = text.position(Math.max(start, end));
  return {
    severity,
    ...(text.file === undefined ? {} : { file: text.file }),
    line: from.line,
    column: from.column,
    endLine: to.line,
    endColumn: to.column,
    path: formatPath(path),
    ...(code === undefined ? {} : { code }),
    ...(isDangerous === undefined ? {} : { isDangerous }),
    message,
  };
}
