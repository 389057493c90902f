type Value = string | number | boolean | Date | null;

/** A statement and its values, which travel apart: none of them can become a part of it. */
export interface Statement {
  readonly text: string;
  readonly values: readonly Value[];
}

/** Writes a statement with its values in their places. */
export function sql(texts: TemplateStringsArray, ...values: readonly Value[]): Statement {
  return { text: texts.reduce((before, text, place) => `${before}$${String(place)}${text}`), values };
}
