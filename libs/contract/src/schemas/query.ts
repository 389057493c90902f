import { z } from 'zod';

/** A name, an ID, or a unique ID prefix. */
export const Ref = z.string().min(1).max(256);

/** A repeatable query parameter: `?name=a&name=b`. */
export const QueryList = z
  .union([z.string(), z.array(z.string()).max(1000)])
  .transform((value) => (typeof value === 'string' ? [value] : value));

/** `true`, `false`, `1` or `0`; a bare `?force` counts as true. */
export const QueryFlag = z
  .union([z.boolean(), z.enum(['true', 'false', '1', '0', ''])])
  .transform((value) => value === true || value === 'true' || value === '1' || value === '');

/** An integer query parameter. */
export function queryInt(min: number, max: number): z.ZodType<number, number | string> {
  return z
    .union([z.number(), z.string().regex(/^-?\d+$/, 'must be an integer')])
    .transform(Number)
    .pipe(z.int().min(min).max(max));
}

/**
 * The log index that a change is based on, like `If-Match`. The change fails with `version_conflict` if the object is
 * newer.
 */
export const Version = queryInt(0, Number.MAX_SAFE_INTEGER);

/** The parameters of every list. Values of one filter are ORed, and different filters are ANDed. */
export const listShape = {
  /** IDs or ID prefixes. */
  id: QueryList.optional(),
  /** Name prefixes, as in Docker's `name` filter. `=<name>` matches exactly. */
  name: QueryList.optional(),
  /** `key` or `key=value`. */
  label: QueryList.optional(),
  /** Matches a substring of the name or a prefix of the ID. */
  q: z.string().max(256).optional(),
  limit: queryInt(1, 10_000).optional(),
  cursor: z.string().max(256).optional(),
};

/** One page of a list, with its log index and the cursor of the next page. */
export function page<T extends z.ZodType>(
  item: T,
): z.ZodObject<{
  items: z.ZodArray<T>;
  rev: z.ZodInt;
  next: z.ZodOptional<z.ZodString>;
}> {
  return z.object({ items: z.array(item), rev: z.int(), next: z.string().optional() });
}

/** The response to a change: its log index and the updated object. */
export function changed<T extends z.ZodType>(
  item: T,
): z.ZodObject<{
  rev: z.ZodInt;
  item: T;
  warnings: z.ZodOptional<z.ZodArray<z.ZodString>>;
}> {
  return z.object({ rev: z.int(), item, warnings: z.array(z.string()).optional() });
}

/** The response to a removal. */
export const Removed = z.object({ rev: z.int() });
export type Removed = z.infer<typeof Removed>;
