'use client';

import { memo } from 'react';

import { useNow } from '../../live/clock.ts';

const EVERY_MS = 5_000;

interface SentenceProps {
  readonly text: string;
  /** Another one lets a new text through. */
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

/** Words for screen readers alone: said anew every five seconds at most, however often what they tell of changes. */
export function Spoken({ text }: { readonly text: string }) {
  const turn = useNow(EVERY_MS);
  return <Sentence text={text} turn={turn} />;
}
