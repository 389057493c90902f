import { defined } from '@skep/kernel';
import { STACK_LABEL, type Mount } from '@skep/model';

import { keyInStack } from '../specs/names.ts';
import { withoutLabels } from './format.ts';
import { UniqueKeys } from './object-keys.ts';

/** Collects the volumes of a stack's mounts, for the top-level `volumes` section. */
export class VolumeDeclarations {
  readonly #stackName: string;
  readonly #declared = new Map<string, object | null>();
  readonly #keys = new UniqueKeys();

  constructor(stackName: string) {
    this.#stackName = stackName;
  }

  /** Declares a mount's volume and returns its key. A volume without the stack's label is external. */
  keyOf(source: string, { labels, driver }: NonNullable<Mount['volume']>): string {
    const isOwned = labels?.[STACK_LABEL] === this.#stackName;
    const scopedKey = isOwned ? keyInStack(this.#stackName, source) : undefined;
    const isScoped = scopedKey !== undefined && scopedKey !== '';
    const key = this.#keys.claim(isScoped ? scopedKey : source, source);
    const options = driver?.options ?? {};
    const definition = defined<object>({
      name: isScoped && key === scopedKey ? undefined : source,
      external: isOwned ? undefined : true,
      driver: driver?.name,
      driver_opts: Object.keys(options).length === 0 ? undefined : options,
      labels: withoutLabels(labels, [STACK_LABEL]),
    });
    this.#declared.set(key, Object.keys(definition).length === 0 ? null : definition);
    return key;
  }

  declared(): Record<string, object | null> {
    return Object.fromEntries(this.#declared);
  }
}
