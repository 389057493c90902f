import type { ServiceForm } from './service-form.ts';

/** What an address may fill in; `routes.deploy` writes it. */
const FIELDS = ['cpuReserved', 'cpuLimit', 'memoryReserved', 'memoryLimit'] as const;

/** The values that a proposal put into the address. They are checked as if they had been typed. */
export function filledIn(search: URLSearchParams): Partial<Pick<ServiceForm, (typeof FIELDS)[number]>> {
  return Object.fromEntries(
    FIELDS.flatMap((field) => {
      const value = search.get(field);
      return value === null || value === '' ? [] : [[field, value]];
    }),
  );
}
