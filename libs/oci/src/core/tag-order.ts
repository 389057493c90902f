/** A version with an optional variant or pre-release. A long first number is a date or a build number. */
const VERSION = /^v?\d{1,5}(?:\.\d+)*(?<suffix>[-_.].*)?$/;

const collator = new Intl.Collator('en', { numeric: true });

function rankOf(tag: string): number {
  const match = VERSION.exec(tag);
  if (match === null) {
    return /^\d+$/.test(tag) ? 2 : 3;
  }
  return match.groups?.['suffix'] === undefined ? 0 : 1;
}

/**
 * Sorts tags by their names, because registries list no dates: plain versions, versions with a suffix and build numbers,
 * each in descending order, then the other tags alphabetically.
 */
export function newestTagsFirst(tags: readonly string[]): string[] {
  return tags
    .map((tag) => ({ tag, rank: rankOf(tag), key: tag.replace(/^v(?=\d)/, '') }))
    .sort((a, b) => a.rank - b.rank || collator.compare(a.key, b.key) * (a.rank === 3 ? 1 : -1))
    .map(({ tag }) => tag);
}
