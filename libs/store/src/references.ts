import { SwarmError } from '@skep/kernel';
import { isNetworkMode, retainedSpecs, type Attachment, type Service, type ServiceSpec } from '@skep/model';

import { KIND_TITLES, titleOf, type Kind } from './objects.ts';
import type { PendingChange } from './overlay.ts';
import type { ReadTx } from './tx.ts';

type ReferencedKind = 'network' | 'secret' | 'config';

/** Returns the IDs of the objects of a kind that a service references. A service that is pending deletion has none. */
function referencesOf(service: Service, kind: ReferencedKind): readonly string[] {
  return service.pendingDelete === true ? [] : referencesOfSpec(service.spec, kind);
}

function referencesOfSpec(spec: ServiceSpec, kind: ReferencedKind): readonly string[] {
  const { networks, container } = spec.task;
  switch (kind) {
    case 'network':
      return (networks ?? []).map(({ target }) => target).filter((target) => !isNetworkMode(target));
    case 'secret':
      return (container.secrets ?? []).map(({ secretId }) => secretId);
    case 'config':
      return (container.configs ?? []).map(({ configId }) => configId);
  }
}

export function servicesReferencing(tx: ReadTx, kind: ReferencedKind, id: string): Service[] {
  return tx.find('service', 'reference', id).filter((service) => referencesOf(service, kind).includes(id));
}

/** Returns the standalone containers on a network. */
export function attachmentsOn(tx: ReadTx, networkId: string): Attachment[] {
  return tx.find('attachment', 'network', networkId);
}

const REFERENCED_KINDS: readonly ReferencedKind[] = ['network', 'secret', 'config'];

/**
 * Checks referential integrity once an entire entry is in the overlay: no service or attachment may reference a removed
 * object. Version checks cannot catch this race, because creating a service and removing its network change different
 * objects.
 * @throws SwarmError `version_conflict`. When the change is replanned, it fails with a specific error.
 */
export function assertReferences(tx: ReadTx, changes: Iterable<PendingChange>): void {
  for (const { kind, id, base, next } of changes) {
    if (kind === 'service') {
      assertServiceReferences(tx, base as Service | undefined, next as Service | undefined);
    } else if (kind === 'attachment') {
      assertAttachmentReferences(tx, next as Attachment | undefined);
    } else if (base !== undefined && isRemoved(next) && !isRemoved(base)) {
      assertUnused(tx, kind, id);
    }
  }
}

function assertUnused(tx: ReadTx, kind: Kind, id: string): void {
  const [service] = isReferencedKind(kind) ? servicesReferencing(tx, kind, id) : [];
  if (service !== undefined) {
    throw conflict(`${KIND_TITLES[kind]} ${id} is now in use by service ${service.spec.name}`);
  }
  const containers = {
    network: () => attachmentsOn(tx, id),
    node: () => tx.find('attachment', 'node', id),
  };
  const [container] = kind === 'network' || kind === 'node' ? containers[kind]() : [];
  if (container !== undefined) {
    throw conflict(`${KIND_TITLES[kind]} ${id} is now in use by container ${container.name}`);
  }
}

function assertAttachmentReferences(tx: ReadTx, attachment: Attachment | undefined): void {
  if (attachment === undefined) {
    return;
  }
  const missing = [
    { kind: 'node', id: attachment.nodeId } as const,
    ...attachment.networks.map(({ networkId }) => ({ kind: 'network', id: networkId }) as const),
  ].find(({ kind, id }) => isRemoved(tx.get(kind, id)));
  if (missing !== undefined) {
    throw conflict(`${KIND_TITLES[missing.kind]} ${missing.id} of container ${attachment.name} was removed`);
  }
}

function assertServiceReferences(tx: ReadTx, base: Service | undefined, next: Service | undefined): void {
  if (next === undefined || next.spec === base?.spec) {
    return;
  }
  for (const kind of REFERENCED_KINDS) {
    // A rollback must never be rejected, so references that an earlier spec had are not checked.
    const previous = (base === undefined ? [] : retainedSpecs(base)).flatMap((spec) =>
      referencesOfSpec(spec, kind),
    );
    const missing = referencesOf(next, kind).find(
      (id) => !previous.includes(id) && isRemoved(tx.get(kind, id)),
    );
    if (missing !== undefined) {
      throw conflict(`${KIND_TITLES[kind]} ${missing} of service ${titleOf('service', next)} was removed`);
    }
  }
}

function isReferencedKind(kind: Kind): kind is ReferencedKind {
  return (REFERENCED_KINDS as readonly Kind[]).includes(kind);
}

function isRemoved(object: object | undefined): boolean {
  return object === undefined || ('pendingDelete' in object && object.pendingDelete === true);
}

function conflict(message: string): SwarmError {
  return new SwarmError('version_conflict', message);
}
