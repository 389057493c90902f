'use client';

import { memo } from 'react';

import { useNow } from '../../live/clock.ts';

const EVERY_MS = 5_000;

interface SentenceProps {
  readonly text: string;
  /** The text updates only when this value changes. */
  readonly turn: number;
}

const Sentence = memo(
  function Sentence({ text }: SentenceProps) {
    return (
      <p aria-live="polite" className="sr-only">
        {text}
      </p>
    );
  },
  (before, after) => before.turn === after.turn,
);

/** Announces text to screen readers in a live region, throttled to once every five seconds. */
export function Spoken({ text }: { readonly text: string }) {
  const turn = useNow(EVERY_MS);
  return <Sentence text={text} turn={turn} />;
}
