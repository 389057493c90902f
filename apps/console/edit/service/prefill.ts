import type { ServiceForm } from './service-form.ts';

/** The fields that the URL can prefill. `routes.deploy` writes them. */
const FIELDS = ['cpuReserved', 'cpuLimit', 'memoryReserved', 'memoryLimit'] as const;

/** Returns the values that a recommendation put into the URL. They are validated like user input. */
export function prefilledFields(
  search: URLSearchParams,
): Partial<Pick<ServiceForm, (typeof FIELDS)[number]>> {
  return Object.fromEntries(
    FIELDS.flatMap((field) => {
      const value = search.get(field);
      return value === null || value === '' ? [] : [[field, value]];
    }),
  );
}
