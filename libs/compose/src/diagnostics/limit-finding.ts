import { isLimitError } from '@skep/kernel/budget';

import type { Finding } from './diagnostics.ts';

type Position = Pick<Finding, 'path' | 'place' | 'atKey'>;

/** Ends parsing at the position where a limit was exceeded. Other errors are reported, and parsing continues. */
export class LimitFinding extends Error {
  override readonly name = 'LimitFinding';
  readonly finding: Finding;

  constructor(message: string, at: Position) {
    super(message);
    this.finding = { severity: 'error', ...at, message };
  }
}

/** Attributes a limit that `work` exceeds to a position, unless it already has one. @throws LimitFinding */
export function limitedAt<T>(at: Position, work: () => T): T {
  try {
    return work();
  } catch (error: unknown) {
    throw isLimitError(error) ? new LimitFinding(error.message, at) : error;
  }
}
