import { isFromFuture } from '@skep/kernel';
import { z } from 'zod';

export const SILENCES_MAX = 100;

const line = (charsMax: number) =>
  z
    .string()
    .max(charsMax)
    .regex(/\S/, 'must not be empty')
    .regex(/^\P{Cc}*$/u, 'must be one line without control characters');

/** Selects findings. All fields that are present must match, so an empty matcher selects everything. */
export const SilenceMatcher = z.strictObject({
  /** The kind of the subject, such as `node` or `service`. */
  kind: line(64).optional(),
  /** The name or ID of the subject. */
  subject: line(512).optional(),
  stack: line(255).optional(),
  /** The code of the finding, or of one of its causes. */
  code: z
    .string()
    .max(100)
    .regex(/^\w+(\.[\w-]+)+$/, 'must be a code such as service.down')
    .optional(),
});
export type SilenceMatcher = z.infer<typeof SilenceMatcher>;

/** Suppresses the alerts of matching findings until it expires. */
export const Silence = z.strictObject({
  id: z.string(),
  match: SilenceMatcher,
  reason: line(500),
  createdBy: z.string(),
  createdAtMs: z.int(),
  expiresAtMs: z.int(),
});
export type Silence = z.infer<typeof Silence>;

/**
 * Omits expired silences, which stay in the store until the list changes. It also omits those from a clock that was
 * far ahead, which could otherwise last for years.
 */
export function activeSilences(silences: readonly Silence[] | undefined, nowMs: number): Silence[] {
  return (silences ?? []).filter(
    ({ createdAtMs, expiresAtMs }) => nowMs < expiresAtMs && !isFromFuture(createdAtMs, nowMs),
  );
}

/** Returns for example `stack=shop code=service.down`, or `all`. */
export function formatSilenceMatcher({ kind, subject, stack, code }: SilenceMatcher): string {
  const parts = Object.entries({ kind, subject, stack, code }).flatMap(([key, value]) =>
    value === undefined ? [] : `${key}=${value}`,
  );
  return parts.length === 0 ? 'all' : parts.join(' ');
}
