/** Longer values are read in the field itself. */
const LENGTH_MAX = 60;

/** `3 → 5`, where both values can be read in a line. */
export function shortChange(before: unknown, after: unknown): string | undefined {
  const [from, to] = [shortText(before), shortText(after)];
  return from === undefined || to === undefined || from === to ? undefined : `${from} → ${to}`;
}

/** The digest of an image is for machines. */
function shortText(value: unknown): string | undefined {
  if (typeof value === 'number') {
    return String(value);
  }
  const text = typeof value === 'string' ? value.replace(/@sha256:[\da-f]+$/, '') : '';
  return text === '' || text.length > LENGTH_MAX || text.includes('\n') ? undefined : text;
}
