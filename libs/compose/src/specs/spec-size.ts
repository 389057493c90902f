import type { Budget } from '@skep/kernel/budget';

/** Lower than the cost of a value in the input, because a spec adds defaults. */
const FIELD_SIZE = 8;

/** Pays for the size of a spec. A value that several fields share counts for each of them. @throws LimitError */
export function spendOnSpec(value: unknown, budget: Budget): void {
  budget.spend(FIELD_SIZE + (typeof value === 'string' ? value.length : 0));
  if (Array.isArray(value)) {
    value.forEach((item) => spendOnSpec(item, budget));
  } else if (typeof value === 'object' && value !== null) {
    for (const [key, item] of Object.entries(value)) {
      budget.spend(key.length);
      spendOnSpec(item, budget);
    }
  }
}
