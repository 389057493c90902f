import type { ErrorRecord } from '@skep/kernel';

export type ToWorker =
  | { readonly kind: 'job'; readonly job: unknown }
  | { readonly kind: 'chunk'; readonly bytes: Uint8Array }
  | { readonly kind: 'end' }
  | { readonly kind: 'credit' }
  | { readonly kind: 'abort' };

export type FromWorker =
  | { readonly kind: 'ready' }
  | { readonly kind: 'progress'; readonly value: unknown }
  | { readonly kind: 'credit' }
  | { readonly kind: 'chunk'; readonly bytes: Uint8Array }
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'failed'; readonly error: ErrorRecord };

/** Chunks in flight in each direction. */
export const CHUNK_WINDOW = 8;
