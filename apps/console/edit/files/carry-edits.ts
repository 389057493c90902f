import { applyPatch, structuredPatch } from 'diff';

/**
 * Applies the differences between `from` and `to` to a text that the user derived from `from`. Returns undefined if the
 * user changed a line that they affect.
 */
export function carryEdits(edited: string, from: string, to: string): string | undefined {
  const result = applyPatch(edited, structuredPatch('', '', from, to, '', '', { context: 1 }));
  return result === false ? undefined : result;
}
