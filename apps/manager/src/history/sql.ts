type Value = string | number | boolean | Date | null;

/**
 * Replaces characters that PostgreSQL cannot store. It would reject the statement, which would block all later records.
 */
const REPLACEMENT = '\ufffd';
/**
 * Matches a JSON escape: NUL, a lone surrogate (pairs are not escaped), or any other escape, which may hide a
 * backslash.
 */
const ESCAPE = /\\(?:(u0000|ud[89a-f][\da-f]{2})|.)/g;

/** A parameterized statement. The values are sent separately, which prevents SQL injection. */
export interface Statement {
  readonly text: string;
  readonly values: readonly Value[];
}

/** Template tag that turns the interpolated values into bind parameters. */
export function sql(texts: TemplateStringsArray, ...values: readonly Value[]): Statement {
  return {
    text: texts.reduce((before, text, index) => `${before}$${String(index)}${text}`),
    values: values.map((value) => (typeof value === 'string' ? value.replaceAll('\0', REPLACEMENT) : value)),
  };
}

/** Serializes a value for `::jsonb`. */
export function json(value: object): string {
  return JSON.stringify(value).replace(ESCAPE, (escape, unsupported?: string) =>
    unsupported === undefined ? escape : REPLACEMENT,
  );
}
