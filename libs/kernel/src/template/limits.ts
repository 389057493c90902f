import { Budget, LimitError } from '../budget.ts';

const MIB = 1024 * 1024;

/** Maximum length of the output and of any intermediate string. */
const LENGTH_MAX = 4 * MIB;

/** @throws LimitError */
export function checkLength(length: number): void {
  if (length > LENGTH_MAX) {
    throw new LimitError('output is too long');
  }
}

/** Limits the time and memory of one or more template executions. */
export class TemplateBudget {
  readonly #steps: Budget;
  readonly #characters: Budget;
  readonly #shared: TemplateBudget | undefined;

  /** @param shared a larger budget that pays for everything too */
  constructor({ steps = 1_000_000, characters = 32 * MIB } = {}, shared?: TemplateBudget) {
    this.#steps = new Budget(steps, 'too many evaluation steps');
    this.#characters = new Budget(characters, 'too much text is processed');
    this.#shared = shared;
  }

  /** @throws LimitError */
  spendSteps(count: number): void {
    this.#steps.spend(count);
    this.#shared?.spendSteps(count);
  }

  /** Pays for text that is read or produced. @throws LimitError */
  spendCharacters(count: number): void {
    this.#characters.spend(count);
    this.#shared?.spendCharacters(count);
  }
}

/** What an item of a list or map costs in addition to its text. */
const ITEM_SIZE = 8;

/** Measures the values of one execution, in characters. They do not change during it. */
export class ValueSizes {
  readonly #sizes = new WeakMap<object, number>();
  readonly #keySizes = new WeakMap<object, number>();

  /** The cost of formatting a value. */
  of(value: unknown): number {
    if (typeof value !== 'object' || value === null) {
      return typeof value === 'string' ? value.length : 1;
    }
    const size =
      this.#sizes.get(value) ??
      Object.values(value).reduce<number>((sum, item) => sum + 1 + this.of(item), this.ofKeys(value));
    this.#sizes.set(value, size);
    return size;
  }

  /** The cost of listing the keys of a map, as a test for emptiness or a case-insensitive lookup does. */
  ofKeys(value: unknown): number {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      return 0;
    }
    const size =
      this.#keySizes.get(value) ?? Object.keys(value).reduce((sum, key) => sum + ITEM_SIZE + key.length, 0);
    this.#keySizes.set(value, size);
    return size;
  }
}
