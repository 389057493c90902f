import { parseBytes, parseDurationMs } from '@skep/kernel/units';

/** Parses a size field into bytes. Besides Docker's syntax, it accepts a decimal comma and French units (`1,5 Gio`). */
export function parseSizeField(text: string): number | undefined {
  const size = parseBytes(
    text
      .trim()
      .replace(',', '.')
      .replace(/(?<=[\d\skmgt])i?[bo]$/i, ''),
  );
  return size.ok ? size.value : undefined;
}

/** Parses a duration field into nanoseconds. Besides Go's syntax, it accepts spaces, a decimal comma, `min` and bare seconds. */
export function parseDurationField(text: string): number | undefined {
  const normalized = text
    .trim()
    .toLowerCase()
    .replaceAll(',', '.')
    .replace(/\s*([a-z]+)\s*/g, '$1')
    .replaceAll('min', 'm');
  const duration = parseDurationMs(/^[\d.]+$/.test(normalized) ? `${normalized}s` : normalized);
  return duration.ok ? Math.round(duration.value * 1e6) : undefined;
}
