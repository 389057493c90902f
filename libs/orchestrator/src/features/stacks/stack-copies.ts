import type { Stack, StackSnapshot } from '@skep/model';

/** Maximum number of revisions that a stack can roll back to without the history database. */
const COPIES_MAX = 10;
/** Maximum total length of a stack's copies, in characters. The newest two and the good ones are always kept. */
const COPIES_LENGTH_MAX = 64 * 1024;

/** Returns the Compose file copies that a stack retains after a new revision. A revision need not have a copy. */
export function copiesOf(
  existing: Stack | undefined,
  { revision, packed, payloads = {} }: Pick<StackSnapshot, 'revision'> & Partial<StackSnapshot>,
  good: readonly Pick<StackSnapshot, 'revision'>[] = [],
): StackSnapshot[] | undefined {
  if (packed === undefined) {
    return existing?.copies;
  }
  let length = 0;
  return [{ revision, packed, payloads }, ...(existing?.copies ?? [])].filter((copy, index) => {
    length += copy.packed.length;
    return (
      index < 2 ||
      good.some((each) => each.revision === copy.revision) ||
      (index < COPIES_MAX && length <= COPIES_LENGTH_MAX)
    );
  });
}
