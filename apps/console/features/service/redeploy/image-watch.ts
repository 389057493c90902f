import { settingValue } from '@skep/model/settings';

const WATCH_LABEL = 'skep.image.watch';

/** Returns the interval of the image watch as it appears in the label, or undefined if the watch is off. */
export function watchIntervalOf(labels: Readonly<Record<string, string>> | undefined): string | undefined {
  const text = labels?.[WATCH_LABEL];
  return text === 'off' ? undefined : text;
}

/** Returns the milliseconds of an interval, or undefined if the manager would reject it. */
export function watchIntervalMs(text: string): number | undefined {
  return settingValue({ [WATCH_LABEL]: text.replaceAll(' ', '') }, WATCH_LABEL);
}

/** Returns the merge patch of a service that sets the interval, or turns the watch off. */
export function watchPatch(interval: string | undefined): { labels: Record<string, string | null> } {
  return { labels: { [WATCH_LABEL]: interval?.replaceAll(' ', '') ?? null } };
}
