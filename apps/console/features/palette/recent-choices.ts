const KEY = 'skep.recent';
const KEPT_MAX = 4;

/** The choice comes first, and what was chosen longest ago goes. */
export function withChoice(recent: readonly string[], key: string): readonly string[] {
  return [key, ...recent.filter((each) => each !== key)].slice(0, KEPT_MAX);
}

/** What was chosen lately first, the last choice before the others; the rest in its order. */
export function recentFirst<T extends { readonly key: string }>(
  items: readonly T[],
  recent: readonly string[],
): readonly T[] {
  const chosen = recent.flatMap((key) => items.filter((item) => item.key === key));
  return [...chosen, ...items.filter(({ key }) => !recent.includes(key))];
}

/** What was chosen in the palette in this window. */
export function recentChoices(): readonly string[] {
  return (sessionStorage.getItem(KEY) ?? '').split('\n').filter((key) => key !== '');
}

export function noteChoice(key: string): void {
  sessionStorage.setItem(KEY, withChoice(recentChoices(), key).join('\n'));
}
