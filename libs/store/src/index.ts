export type { AppliedEntry, StoreEvent } from './apply.ts';
export { ENTRY_BYTES_MAX, ENTRY_CHANGES_MAX, decodeEntry, encodeEntry, type Entry } from './entry.ts';
export { addressOf } from './index-keys.ts';
export { KINDS, KIND_TITLES, titleOf, type Kind, type NamedKind, type ObjectOf } from './objects.ts';
export {
  hasProjects,
  imageScopeOf,
  isBeingSeeded,
  ownedByProject,
  ownershipOf,
  projectOf,
  type Ownership,
} from './ownership.ts';
export {
  canSee,
  canSeeHost,
  canSeeOwner,
  canSeeStack,
  canSeeUnowned,
  completeState,
  couldSee,
  hideNames,
  isFiltered,
  projectState,
  visibleState,
  type Visibility,
} from './project-view.ts';
export { toEntries, toEntry, type Planned } from './plan.ts';
export { detachedView } from './detached-view.ts';
export { attachmentsOn, servicesReferencing } from './references.ts';
export { HISTORY_MAX } from './history-log.ts';
export type { TimeChange } from './retime.ts';
export { Store } from './store.ts';
export type { NewObject, Owner, PatchFields, ReadTx, Scalar, WriteTx } from './tx.ts';
export type { Subscription, WatchOptions } from './watch.ts';
