import { SwarmError } from '@skep/kernel';

/** A server returns empty pages while it skips delete markers, usually 1,000 for each page. */
const EMPTY_PAGES_MAX = 10_000;

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/**
 * Collects the keys of all pages of a ListObjectsV2 request. Only `IsTruncated` ends a listing: any page can be short or empty.
 * @throws SwarmError `unavailable` for a malformed or repeating page.
 */
export async function listAllKeys(
  bucket: string,
  readPage: (token: string | undefined) => Promise<string>,
): Promise<string[]> {
  const invalid = (reason: string): SwarmError =>
    new SwarmError(
      'unavailable',
      `cannot list ${bucket}: ${reason}; check the server and any proxy before it`,
    );
  const keys = new Set<string>();
  const tokens = new Set<string>();
  for (let token: string | undefined, emptyPages = 0; emptyPages < EMPTY_PAGES_MAX;) {
    const xml = await readPage(token);
    const [isTruncated] = valuesOf(xml, 'IsTruncated');
    if (!/<\/ListBucketResult>\s*$/.test(xml) || (isTruncated !== 'true' && isTruncated !== 'false')) {
      throw invalid('the response is not a complete page of a listing');
    }
    const page = valuesOf(xml, 'Key');
    if (page.some((key) => keys.has(key))) {
      throw invalid('the server repeated a page');
    }
    page.forEach((key) => keys.add(key));
    if (isTruncated === 'false') {
      return [...keys];
    }
    token = valuesOf(xml, 'NextContinuationToken')[0] ?? '';
    if (token === '' || tokens.has(token)) {
      throw invalid('a truncated page has no new continuation token');
    }
    tokens.add(token);
    emptyPages = page.length === 0 ? emptyPages + 1 : 0;
  }
  throw invalid(`the server returned ${String(EMPTY_PAGES_MAX)} empty pages in a row`);
}

function valuesOf(xml: string, tag: string): string[] {
  return [...xml.matchAll(new RegExp(`<${tag}>([^<]*)</${tag}>`, 'g'))].map(([, text = '']) =>
    text.replace(/&(?:([a-z]+)|#(\d{1,4}|x[\da-fA-F]{1,4}));/g, (entity, name?: string, code = '') =>
      name === undefined ? String.fromCodePoint(Number(`0${String(code)}`)) : (ENTITIES[name] ?? entity),
    ),
  );
}
