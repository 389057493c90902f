/** Returns the labels without `names`, or undefined if none remain. */
export function withoutLabels(
  labels: Readonly<Record<string, string>> | undefined,
  names: readonly string[],
): Record<string, string> | undefined {
  const remaining = Object.entries(labels ?? {}).filter(([name]) => !names.includes(name));
  return remaining.length === 0 ? undefined : Object.fromEntries(remaining);
}

const UNITS: readonly (readonly [string, number])[] = [
  ['s', 1e9],
  ['ms', 1e6],
  ['us', 1e3],
];

/** Formats nanoseconds in the largest unit that needs no fraction: `90s`, `500ms`. */
export function formatDuration(ns: number | undefined): string | undefined {
  if (ns === undefined) {
    return undefined;
  }
  const [unit, factor] = UNITS.find(([, size]) => ns % size === 0) ?? ['ns', 1];
  return `${String(ns / factor)}${unit}`;
}

const SIZES: readonly (readonly [string, number])[] = [
  ['G', 1024 ** 3],
  ['M', 1024 ** 2],
  ['K', 1024],
];

/** Formats bytes with a unit, such as `512M`, if that is exact. */
export function formatSize(bytes: number | undefined): string | number | undefined {
  if (bytes === undefined || bytes <= 0) {
    return bytes;
  }
  const [unit, factor] = SIZES.find(([, size]) => bytes % size === 0) ?? [undefined, 1];
  return unit === undefined ? bytes : `${String(bytes / factor)}${unit}`;
}
