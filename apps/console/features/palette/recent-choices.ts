const KEY = 'skep.recent';
const RECENT_MAX = 4;

/** Moves a key to the front of the list and drops the oldest key beyond the limit. */
export function withChoice(recent: readonly string[], key: string): readonly string[] {
  return [key, ...recent.filter((each) => each !== key)].slice(0, RECENT_MAX);
}

/** Moves the recently chosen items to the front, most recent first. */
export function recentFirst<T extends { readonly key: string }>(
  items: readonly T[],
  recent: readonly string[],
): readonly T[] {
  const chosen = recent.flatMap((key) => items.filter((item) => item.key === key));
  return [...chosen, ...items.filter(({ key }) => !recent.includes(key))];
}

/** Returns the keys of the items recently chosen in this tab. */
export function recentChoices(): readonly string[] {
  return (sessionStorage.getItem(KEY) ?? '').split('\n').filter((key) => key !== '');
}

export function recordChoice(key: string): void {
  sessionStorage.setItem(KEY, withChoice(recentChoices(), key).join('\n'));
}
