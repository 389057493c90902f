import { keyInStack, scopedName } from '../specs/names.ts';

/** The keys of one top-level section. They can collide: an external `db` and the stack's `shop_db` both map to `db`. */
export class UniqueKeys {
  readonly #names = new Map<string, string>();

  /** Returns the preferred key, with underscores appended while another name has it. */
  claim(preferred: string, name: string): string {
    let key = preferred;
    while ((this.#names.get(key) ?? name) !== name) {
      key += '_';
    }
    this.#names.set(key, name);
    return key;
  }
}

/** Assigns unique Compose keys to the networks, secrets or configs of an exported stack. */
export class ObjectKeys {
  readonly #stackName: string;
  readonly #external = new Map<string, string>();
  readonly #owned: ReadonlySet<string>;
  readonly #keys = new UniqueKeys();

  constructor(stackName: string, owned: readonly { readonly name: string }[]) {
    this.#stackName = stackName;
    this.#owned = new Set(owned.map(({ name }) => name));
    this.#owned.forEach((name) => this.keyOf(name));
  }

  /** Returns the key for an object's name in the cluster. */
  keyOf(name: string): string {
    const key = this.#keys.claim(keyInStack(this.#stackName, name) ?? name, name);
    if (!this.#owned.has(name)) {
      this.#external.set(key, name);
    }
    return key;
  }

  /** Returns the declarations of the referenced objects that do not belong to the stack. */
  external(): Record<string, object> {
    return Object.fromEntries([...this.#external].map(([key, name]) => [key, { external: true, name }]));
  }

  /** Returns the name if it differs from the default `<stack>_<key>`. */
  explicitName(name: string): string | undefined {
    return scopedName(this.#stackName, this.keyOf(name)) === name ? undefined : name;
  }
}
