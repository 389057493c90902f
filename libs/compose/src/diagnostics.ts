/** One remark about a stack file. Lines and columns count from 1. */
export interface Diagnostic {
  readonly severity: 'error' | 'warning';
  /** The file, where that is another than the stack's own text. */
  readonly file?: string;
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  /** Where in the document: `services.web.ports[0]`. */
  readonly path: string;
  /** Set for the diagnostics that programs handle. `not_built`: managers do not build the service's image. */
  readonly code?: 'not_built';
  /** Set on warnings about a changed value or a risk to data. They are listed first. */
  readonly isDangerous?: true;
  readonly message: string;
}

/** Remarks told of one stack at most. */
export const REMARKS_MAX = 100;

/** Steps into a document: keys of mappings, indexes of lists. */
export type DocumentPath = readonly (string | number)[];

/** Where a piece of a text stands: offsets into it. */
export interface Place {
  readonly text: { readonly file?: string; position(offset: number): { line: number; column: number } };
  readonly range: readonly [number, number];
}

/** A remark about something in a document. */
export interface Finding {
  readonly severity: 'error' | 'warning';
  readonly path: DocumentPath;
  readonly code?: NonNullable<Diagnostic['code']>;
  /** Point at the key and not at its value. */
  readonly atKey?: boolean;
  /** Given where the path does not lead there: what it speaks of is not in the document that is deployed. */
  readonly place?: Place;
  readonly message: string;
  readonly isDangerous?: true;
  /** Warnings with the same `summary` become one, which lists their subjects. */
  readonly group?: { readonly summary: string; readonly subject: string };
}

export type Report = (finding: Finding) => void;

/** Formats a path the way people write it: `services.web.ports[0]`. */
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
  { text, range: [start, end] }: Place,
): Diagnostic {
  const from = text.position(start);
  const to = text.position(Math.max(start, end));
  return {
    severity,
    ...(text.file === undefined ? {} : { file: text.file }),
    ...{ line: from.line, column: from.column, endLine: to.line, endColumn: to.column },
    path: formatPath(path),
    ...(code === undefined ? {} : { code }),
    ...(isDangerous === undefined ? {} : { isDangerous }),
    message,
  };
}
