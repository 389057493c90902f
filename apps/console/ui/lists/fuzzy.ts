/**
 * Scores how well `query` matches `text`, or returns `undefined` if it is not a subsequence. Word starts and
 * consecutive characters score higher, because users type initials.
 */
export function fuzzyScore(query: string, text: string): number | undefined {
  const needle = query.toLowerCase().replaceAll(' ', '');
  const haystack = text.toLowerCase();
  if (needle === '') {
    return 0;
  }
  const substringAt = haystack.indexOf(needle);
  if (substringAt >= 0) {
    return 1_000 - substringAt - haystack.length / 100;
  }
  let score = 0;
  let at = -1;
  for (const letter of needle) {
    const next = haystack.indexOf(letter, at + 1);
    if (next < 0) {
      return undefined;
    }
    const isWordStart = next === 0 || /[^a-z0-9]/.test(haystack.charAt(next - 1));
    score += next === at + 1 ? 8 : isWordStart ? 6 : 1;
    at = next;
  }
  return score - haystack.length / 100;
}

/** Returns up to `limit` items, best match first. The sort is stable. */
export function fuzzyBest<T>(
  query: string,
  items: readonly T[],
  { textOf, limit }: { readonly textOf: (item: T) => string; readonly limit: number },
): readonly T[] {
  return items
    .flatMap((item) => {
      const score = fuzzyScore(query, textOf(item));
      return score === undefined ? [] : [{ item, score }];
    })
    .toSorted((a, b) => b.score - a.score)
    .slice(0, limit)
    .map(({ item }) => item);
}
