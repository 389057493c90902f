/** Longer values are shown only in the field itself. */
const LENGTH_MAX = 60;

/** Formats a change as `3 → 5`, if both values fit on one line. */
export function formatShortChange(before: unknown, after: unknown): string | undefined {
  const [from, to] = [shortText(before), shortText(after)];
  return from === undefined || to === undefined || from === to ? undefined : `${from} → ${to}`;
}

/** Omits the digest of an image. */
function shortText(value: unknown): string | undefined {
  if (typeof value === 'number') {
    return String(value);
  }
  const text = typeof value === 'string' ? value.replace(/@sha256:[\da-f]+$/, '') : '';
  return text === '' || text.length > LENGTH_MAX || text.includes('\n') ? undefined : text;
}
