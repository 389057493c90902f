import type { SecondFactorPrompt } from '@skep/contract';

import { ApiError } from '../../../api/http.ts';

/** Returns an entry of the details of an error response. */
export function detailOf(error: unknown, name: string): unknown {
  const details = error instanceof ApiError ? error.problem['details'] : undefined;
  return (details as Readonly<Record<string, unknown>> | undefined)?.[name];
}

/** Returns what the manager requires after a correct password, if that is why a request failed. */
export function promptOf(error: unknown): SecondFactorPrompt | undefined {
  return detailOf(error, 'secondFactor') as SecondFactorPrompt | undefined;
}
