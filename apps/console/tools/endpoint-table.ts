import { ENDPOINTS } from '@skep/contract';

/** Serializes the method and path of every endpoint for `api/operations.ts`, leaving the schemas and zod behind. */
export function endpointTable(): string {
  return JSON.stringify(
    Object.fromEntries(Object.entries(ENDPOINTS).map(([name, { method, path }]) => [name, [method, path]])),
  );
}
