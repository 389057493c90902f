type Value = string | number | boolean | Date | null;

/** Stands for what PostgreSQL has no place for. It would refuse the statement, and with it all records that come later. */
const REPLACEMENT = '\ufffd';
/** In JSON: NUL, half of a surrogate pair (whole ones are not escaped), or another escape, which may hide a backslash. */
const ESCAPE = /\\(?:(u0000|ud[89a-f][\da-f]{2})|.)/g;

/** A statement and its values, which travel apart: none of them can become a part of it. */
export interface Statement {
  readonly text: string;
  readonly values: readonly Value[];
}

/** Writes a statement with its values in their places. */
export function sql(texts: TemplateStringsArray, ...values: readonly Value[]): Statement {
  return {
    text: texts.reduce((before, text, place) => `${before}$${String(place)}${text}`),
    values: values.map((value) => (typeof value === 'string' ? value.replaceAll('\0', REPLACEMENT) : value)),
  };
}

/** The text of a value for `::jsonb`. */
export function json(value: object): string {
  return JSON.stringify(value).replace(ESCAPE, (escape, refused?: string) =>
    refused === undefined ? escape : REPLACEMENT,
  );
}
