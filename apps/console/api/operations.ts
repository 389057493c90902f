import type { Operation } from '@skep/contract';

import type { Method } from './http.ts';

type Operations = Readonly<Record<Operation, readonly [method: Method, path: string]>>;

let operations: Operations | undefined;

/** Returns the method and path of an operation. The build inlines the table from the contract (`next.config.ts`). */
export function endpointOf(operation: Operation): Operations[Operation] {
  operations ??= JSON.parse(process.env['CONSOLE_ENDPOINTS'] ?? '{}') as Operations;
  return operations[operation];
}
