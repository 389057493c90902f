/** Returns the number of insertions, deletions, substitutions and transpositions between two words. */
function editDistance(from: string, to: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let row = 1; row <= from.length; row += 1) {
    const next = [row];
    for (let column = 1; column <= to.length; column += 1) {
      const isSame = from[row - 1] === to[column - 1];
      let steps = Math.min(
        (last[column] ?? 0) + 1,
        (next[column - 1] ?? 0) + 1,
        (last[column - 1] ?? 0) + (isSame ? 0 : 1),
      );
      if (row > 1 && column > 1 && from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1]) {
        steps = Math.min(steps, (beforeLast[column - 2] ?? 0) + 1);
      }
      next.push(steps);
    }
    beforeLast = last;
    last = next;
  }
  return last.at(-1) ?? 0;
}

/** Returns the candidates nearest to a mistyped word, for "did you mean" suggestions. Empty if none is close. */
export function closest(word: string, candidates: readonly string[]): string[] {
  const maxDistance = Math.max(1, Math.floor(word.replace(/^-+/, '').length / 3));
  const scored = candidates
    .filter((candidate) => Math.abs(candidate.length - word.length) <= maxDistance)
    .map((candidate) => ({ candidate, steps: editDistance(word, candidate) }));
  const best = Math.min(...scored.map(({ steps }) => steps));
  return best > maxDistance
    ? []
    : [...new Set(scored.filter(({ steps }) => steps === best).map(({ candidate }) => candidate))];
}

/** Formats suggestions for an error message: `did you mean a or b?`. Returns undefined if there are none. */
export function didYouMean(suggestions: readonly string[]): string | undefined {
  return suggestions.length === 0 ? undefined : `did you mean ${suggestions.join(' or ')}?`;
}
