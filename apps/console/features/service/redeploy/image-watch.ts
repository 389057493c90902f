import { settingValue } from '@skep/model/settings';

const WATCH_LABEL = 'skep.image.watch';
const RANGE_LABEL = 'skep.image.range';
const ACTION_LABEL = 'skep.image.action';

/** Returns the interval of the image watch as it appears in the label, or undefined if the watch is off. */
export function watchIntervalOf(labels: Readonly<Record<string, string>> | undefined): string | undefined {
  const text = labels?.[WATCH_LABEL];
  return text === 'off' ? undefined : text;
}

/** Returns the milliseconds of an interval, or undefined if the manager would reject it. */
export function watchIntervalMs(text: string): number | undefined {
  return settingValue({ [WATCH_LABEL]: text.replaceAll(' ', '') }, WATCH_LABEL);
}

export interface WatchOptions {
  /** Empty if the watch follows one tag. */
  readonly range: string;
  readonly isNotifyOnly: boolean;
}

export function watchOptionsOf(labels: Readonly<Record<string, string>> | undefined): WatchOptions {
  return { range: labels?.[RANGE_LABEL] ?? '', isNotifyOnly: labels?.[ACTION_LABEL] === 'notify' };
}

/** Returns the merge patch of a service that configures the watch, or turns it off. */
export function watchPatch(
  interval: string | undefined,
  { range, isNotifyOnly }: WatchOptions = watchOptionsOf(undefined),
): { labels: Record<string, string | null> } {
  return {
    labels: {
      [WATCH_LABEL]: interval?.replaceAll(' ', '') ?? null,
      [RANGE_LABEL]: range.trim() === '' ? null : range.trim(),
      [ACTION_LABEL]: isNotifyOnly ? 'notify' : null,
    },
  };
}

/** Returns the flags of `swarm service update` that change the options. */
export function watchFlags(before: WatchOptions, after: WatchOptions): string[] {
  const range = after.range.trim();
  const rangeFlags = range === '' ? ['--no-image-range'] : ['--image-range', range];
  return [
    ...(range === before.range ? [] : rangeFlags),
    ...(after.isNotifyOnly === before.isNotifyOnly
      ? []
      : ['--image-action', after.isNotifyOnly ? 'notify' : 'deploy']),
  ];
}
