import type { RecordedOperation } from './register-client.ts';

/**
 * Reduces the search space of a register's history without hiding a violation.
 * Every value is written once, so an in-doubt write must have completed before the first read of its value returned. An
 * in-doubt write that no read observed is dropped. It could only have caused conflicts, so those are dropped too.
 */
export function resolveInDoubtWrites(history: readonly RecordedOperation[]): RecordedOperation[] {
  const firstSeenMs = new Map<string, number>();
  for (const { output, returnMs } of history) {
    if (output.kind === 'value') {
      firstSeenMs.set(output.value, Math.min(returnMs, firstSeenMs.get(output.value) ?? Infinity));
    }
  }
  const isUnseen = ({ input, output }: RecordedOperation): boolean =>
    output.kind === 'unknown' && input.op !== 'read' && !firstSeenMs.has(input.value);
  const hasUnseen = history.some(isUnseen);
  return history
    .filter((item) => !isUnseen(item) && !(hasUnseen && item.output.kind === 'conflict'))
    .map((item) =>
      item.output.kind === 'unknown' && item.input.op !== 'read'
        ? { ...item, returnMs: firstSeenMs.get(item.input.value) ?? item.returnMs }
        : item,
    );
}
