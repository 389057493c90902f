'use client';

import { memo } from 'react';

import { useNow } from '../../live/clock.ts';

const THROTTLE_MS = 5_000;

interface AnnouncementProps {
  readonly text: string;
  /** The text updates only when this value changes. */
  readonly tick: number;
}

const Announcement = memo(
  function Announcement({ text }: AnnouncementProps) {
    return (
      <p aria-live="polite" className="sr-only">
        {text}
      </p>
    );
  },
  (before, after) => before.tick === after.tick,
);

/** Announces text to screen readers in a live region, throttled to once every five seconds. */
export function LiveRegion({ text }: { readonly text: string }) {
  const tick = useNow(THROTTLE_MS);
  return <Announcement text={text} tick={tick} />;
}
