import type { AppliedChange } from './inverse.ts';

/** A change that the user can undo for a short time. */
export interface UndoOffer {
  readonly change: AppliedChange;
  /** Display name of the service or node. */
  readonly name: string;
}

/** The number distinguishes repeated offers for the same change. */
interface NumberedOffer extends UndoOffer {
  readonly number: number;
}

let current: NumberedOffer | undefined;
let count = 0;
const listeners = new Set<() => void>();

/** Replaces the current undo offer. */
export function offerUndo(offer: UndoOffer | undefined): void {
  count += 1;
  current = offer && { ...offer, number: count };
  listeners.forEach((listener) => {
    listener();
  });
}

export function currentOffer(): NumberedOffer | undefined {
  return current;
}

export function subscribeOffers(listener: () => void): () => void {
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
  };
}
