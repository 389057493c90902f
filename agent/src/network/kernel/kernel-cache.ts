import { MultiMap, setOrDelete } from '@skep/kernel';

import { deviceOf, keyOf, type KernelObject, type KernelState } from './kernel-object.ts';
import { reconcile, type KernelOp, type KernelOps } from './reconcile.ts';

/** What the kernel holds, as far as this process knows: an observation, and the changes since. */
export class KernelCache {
  readonly #objects = new Map<string, KernelObject>();
  readonly #keysByDevice = new MultiMap<string>();
  /** The keys that may differ from the desired state although that has not changed. Undefined means all. */
  #unsettled: Set<string> | undefined;

  constructor(observed: KernelState) {
    this.record([...observed.values()]);
  }

  get objects(): KernelState {
    return this.#objects;
  }

  /** Records objects that were created outside a pass. */
  record(objects: readonly KernelObject[]): void {
    objects.forEach((object) => this.#set(keyOf(object), object));
  }

  /** Forgets devices, with everything that the kernel deletes with them. */
  forgetDevices(names: Iterable<string>): void {
    for (const name of names) {
      this.#keysByDevice.get(name).forEach((key) => this.#set(key, undefined));
    }
  }

  /**
   * Returns the operations that lead to the desired state, and records them as applied. `changedKeys` are the objects of
   * `desired` that have changed since the previous call. No others are compared, unless a device is changed or recreated.
   */
  reconcile(desired: KernelState, changedKeys: Iterable<string>): KernelOps {
    const keys = this.#unsettled && [...this.#unsettled, ...changedKeys];
    let ops = keys && reconcile(pick(desired, keys), pick(this.#objects, keys));
    if (ops === undefined || ops.additions.some(affectsDependents)) {
      ops = reconcile(desired, this.#objects);
    }
    for (const { type, object } of [...ops.additions, ...ops.removals]) {
      this.#set(keyOf(object), type === 'remove' ? undefined : object);
      if (type === 'remove' && object.kind === 'link') {
        this.forgetDevices([object.name]);
      }
    }
    this.#unsettled = new Set(ops.lostVeths.map((name) => `link ${name}`));
    return ops;
  }

  #set(key: string, object: KernelObject | undefined): void {
    const old = this.#objects.get(key);
    const [from, to] = [old && deviceOf(old), object && deviceOf(object)];
    if (from !== undefined) {
      this.#keysByDevice.delete(from, key);
    }
    if (to !== undefined) {
      this.#keysByDevice.add(to, key);
    }
    setOrDelete(this.#objects, key, object);
    this.#unsettled?.add(key);
  }
}

function affectsDependents({ type, object }: KernelOp): boolean {
  return object.kind === 'link' && (type === 'remove' || (type === 'change' && object.type !== 'veth'));
}

function pick(state: KernelState, keys: readonly string[]): KernelState {
  const picked = new Map<string, KernelObject>();
  for (const key of keys) {
    const object = state.get(key);
    if (object !== undefined) {
      picked.set(key, object);
    }
  }
  return picked;
}
