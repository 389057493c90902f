import type { Copy } from './image-index.ts';
import type { ImageName } from './image-name.ts';
import type { PullLease } from './pull-leases.ts';
import { resolveTag, mostCommonManifest, type ImageCandidate } from './tag-resolution.ts';

/** The maximum number of concurrent uploads per node. Nodes that have finished downloading serve the rest. */
const UPLOADS_MAX = 6;
/** The maximum number of sources in one response. */
export const SOURCES_MAX = 16;
/** The maximum number of nodes in a relay chain. A slow node delays those behind it. */
const CHAIN_LENGTH_MAX = 16;
/** Only nodes that start together form a chain, because an older download is likely to be a slow one. */
const RELAY_AGE_MAX_MS = 5_000;

/** A node that is pulling an image from other nodes, and that no node pulls from yet. */
export interface Relay {
  readonly nodeId: string;
  readonly manifest: string;
  /** The number of nodes in its chain, including itself. */
  readonly chainLength: number;
  readonly ageMs: number;
}

export interface Search {
  readonly name: ImageName;
  readonly nodeId: string;
  readonly connectionId: number;
  readonly hasRegistryFailed: boolean;
  /** The copies on ready nodes. See `copiesFor`. */
  readonly copies: readonly Copy[];
  /** The nodes that can serve the image, with their current number of uploads. */
  readonly uploads: ReadonlyMap<string, number>;
  readonly relays: readonly Relay[];
  /** Whether every node has reported its images. */
  readonly isComplete: boolean;
  /** The current or recent registry pull lease for the image. */
  readonly lease: PullLease | undefined;
  /** In the range [0, 1). */
  readonly random: number;
}

export type PullDecision =
  /** With a `relay`, `nodeIds` provide only the manifest, and what the relay fails to send. */
  | {
      readonly do: 'fetch';
      readonly manifest: string;
      readonly nodeIds: readonly string[];
      readonly relay?: Relay;
    }
  /** With `isForAll`, the node takes the pull lease, and other nodes wait for its result. */
  | { readonly do: 'pullFromRegistry'; readonly isForAll: boolean }
  | { readonly do: 'wait' }
  | { readonly do: 'refuse'; readonly namesakes: readonly ImageCandidate[] }
  | { readonly do: 'giveUp' };

/** Decides where a node gets an image. Peers are preferred, and only one node at a time pulls from the registry. */
export function findImage(search: Search): PullDecision {
  const { name, copies, isComplete, hasRegistryFailed } = search;
  if (name.digest !== undefined) {
    return fromNodes(search, copies) ?? fromRegistry(search);
  }
  const resolution = resolveTag(name, copies);
  if (resolution.is === 'registry') {
    const fresh = hasRegistryFailed ? copies : copies.filter(isFresh(search));
    return fromNodes(search, fresh) ?? fromRegistry(search);
  }
  if (!isComplete) {
    return { do: 'wait' };
  }
  if (resolution.is === 'several') {
    // A node with a local image of that name falls back to it if the registry does not have the name.
    const hasOwn = copies.some(({ nodeId }) => nodeId === search.nodeId);
    return hasOwn
      ? { do: 'pullFromRegistry', isForAll: false }
      : { do: 'refuse', namesakes: resolution.images };
  }
  return fromNodes(search, copies) ?? fromRegistry(search);
}

/** Returns a predicate for the copies that match the image that the lease holder pulled. */
function isFresh({ lease, copies }: Search): (copy: Copy) => boolean {
  const pulled = lease?.state === 'got' ? copies.find(({ nodeId }) => nodeId === lease.nodeId) : undefined;
  return ({ image }) => image.manifest === pulled?.image.manifest;
}

/**
 * Returns undefined if no node can serve the image. If all nodes that have it are uploading, the node joins a chain of
 * relays, so that each network link carries the image once.
 */
function fromNodes({ uploads, relays, random }: Search, copies: readonly Copy[]): PullDecision | undefined {
  const servable = copies.filter(({ nodeId }) => uploads.has(nodeId));
  const manifest = mostCommonManifest(servable);
  if (manifest === undefined) {
    return undefined;
  }
  const holders = servable.filter(({ image }) => image.manifest === manifest).map(({ nodeId }) => nodeId);
  const start = Math.floor(random * holders.length);
  const load = (nodeId: string): number => uploads.get(nodeId) ?? 0;
  const ranked = [...holders.slice(start), ...holders.slice(0, start)]
    .toSorted((a, b) => load(a) - load(b))
    .slice(0, SOURCES_MAX);
  const relay = relays.find(
    (each) =>
      each.manifest === manifest && each.chainLength < CHAIN_LENGTH_MAX && each.ageMs <= RELAY_AGE_MAX_MS,
  );
  if (relay !== undefined && ranked.every((nodeId) => load(nodeId) > 0)) {
    return { do: 'fetch', manifest, nodeIds: ranked.slice(0, SOURCES_MAX - 1), relay };
  }
  const nodeIds = ranked.filter((nodeId) => load(nodeId) < UPLOADS_MAX);
  return nodeIds.length === 0 ? { do: 'wait' } : { do: 'fetch', manifest, nodeIds };
}

function fromRegistry({
  lease,
  connectionId,
  copies,
  isComplete,
  hasRegistryFailed,
  name,
}: Search): PullDecision {
  const isLeasedByOther = lease?.state === 'asking' && lease.connectionId !== connectionId;
  const isReportPending = !isComplete && (hasRegistryFailed || name.digest !== undefined);
  if (isLeasedByOther || isReportPending) {
    return { do: 'wait' };
  }
  if (hasRegistryFailed) {
    // A local or unservable copy exists, so the image is not gone. The registry's error is the result to report.
    return copies.length === 0 ? { do: 'giveUp' } : { do: 'pullFromRegistry', isForAll: false };
  }
  return { do: 'pullFromRegistry', isForAll: lease?.state !== 'failed' };
}
