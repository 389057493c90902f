import { appendFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

import { readTextIfPresent } from '@skep/io/fs';
import { WireEndpoint, WireNetwork, WirePeer, WireService } from '@skep/wire';
import type { Logger } from 'pino';
import { z } from 'zod';

import { IsolationState } from './isolation.ts';
import type { ServiceDirectory } from './service-directory.ts';
import { StateFile } from './state-file.ts';
import { completeUpdate, type ClusterTopology, type ClusterUpdate } from './state.ts';

/** The journal may grow to the size of the snapshot, so that rewriting that costs a constant share of each change. */
const JOURNAL_BYTES_MIN = 1024 * 1024;

/** Parsing drops the fields that are not persisted. */
const SavedSelf = z.object({ nodeId: z.string(), dataPathAddr: z.string(), dataPathPort: z.int() });
const SavedTopology = z.strictObject({
  self: SavedSelf,
  networks: z.array(WireNetwork),
  peers: z.array(WirePeer),
  publishIpv6: z.boolean().optional(),
  managers: z.array(z.string()).optional(),
  isolation: IsolationState.optional(),
});
const NodeIndexes = z.record(z.string(), z.int().positive());

const Snapshot = z.strictObject({
  v: z.literal(1),
  nodeIndexes: NodeIndexes,
  state: SavedTopology.extend({
    services: z.array(WireService),
    endpoints: z.array(WireEndpoint),
  }).optional(),
});

/** A line of the journal. Null removes an object. */
const Entry = z.strictObject({
  topology: SavedTopology.optional(),
  nodeIndexes: NodeIndexes.optional(),
  services: z.array(z.tuple([z.string(), WireService.nullable()])),
  endpoints: z.array(z.tuple([z.string(), WireEndpoint.nullable()])),
});

/** The state to save, after an update has been applied to it. */
interface Current {
  readonly cluster: ClusterTopology | undefined;
  readonly directory: ServiceDirectory;
  readonly nodeIndexes: ReadonlyMap<string, number>;
}

interface Saved {
  readonly nodeIndexes: Readonly<Record<string, number>>;
  readonly update: ClusterUpdate | undefined;
}

/**
 * Keeps the last cluster state, so that DNS and routes work before the managers reconnect. It is a snapshot and a journal
 * of the later updates, whose first line is the snapshot's checksum. The managers send a lost state again, so nothing is
 * synced, and errors are only logged.
 */
export class ClusterStore {
  readonly #snapshot: StateFile<z.infer<typeof Snapshot>>;
  readonly #paths: { readonly snapshot: string; readonly journal: string };
  readonly #logger: Logger;
  /** Undefined until this process has written a snapshot, and after an error. */
  #journal: { bytes: number; readonly bytesMax: number; topology: ClusterTopology | undefined } | undefined;
  #hasFailed = false;

  constructor(directory: string, logger: Logger) {
    this.#snapshot = new StateFile(directory, 'cluster.json', Snapshot);
    this.#paths = { snapshot: join(directory, 'cluster.json'), journal: join(directory, 'cluster.journal') };
    this.#logger = logger;
  }

  read(): Saved | undefined {
    try {
      const file = this.#snapshot.read();
      const first = file && {
        nodeIndexes: file.nodeIndexes,
        update: file.state && completeUpdate(file.state),
      };
      return first && this.#replay(first);
    } catch (err) {
      this.#logger.warn({ err }, 'failed to read the saved cluster network state');
      return undefined;
    }
  }

  /** Without an update, it saves the complete state. */
  save(current: Current, update?: ClusterUpdate): void {
    const journal = this.#journal;
    try {
      if (
        update === undefined ||
        update.isComplete ||
        journal === undefined ||
        journal.bytes > journal.bytesMax
      ) {
        this.#writeSnapshot(current);
        return;
      }
      const line = `${JSON.stringify({
        ...(update.topology === journal.topology
          ? {}
          : {
              topology: savedTopology(update.topology),
              nodeIndexes: Object.fromEntries(current.nodeIndexes),
            }),
        services: [...update.services],
        endpoints: [...update.endpoints],
      })}\n`;
      appendFileSync(this.#paths.journal, line);
      journal.bytes += line.length;
      journal.topology = update.topology;
    } catch (err) {
      this.#journal = undefined;
      this.#logger[this.#hasFailed ? 'debug' : 'error']({ err }, 'failed to write the cluster network state');
      this.#hasFailed = true;
    }
  }

  #writeSnapshot({ cluster, directory, nodeIndexes }: Current): void {
    const state = cluster && {
      ...savedTopology(cluster),
      services: [...directory.services.values()],
      endpoints: [...directory.endpoints.values()],
    };
    const snapshot = { v: 1, nodeIndexes: Object.fromEntries(nodeIndexes), state } as const;
    this.#snapshot.write(snapshot, { isDurable: false, mustSucceed: true });
    const text = readTextIfPresent(this.#paths.snapshot) ?? '';
    rmSync(this.#paths.journal, { force: true });
    if (cluster !== undefined) {
      writeFileSync(this.#paths.journal, `${String(crc32(text))}\n`, { mode: 0o600 });
    }
    this.#journal = cluster && {
      bytes: 0,
      bytesMax: Math.max(JOURNAL_BYTES_MIN, text.length),
      topology: cluster,
    };
    this.#hasFailed = false;
  }

  /** A crash can leave the journal of an earlier snapshot, or a partial last line. */
  #replay({ nodeIndexes, update }: Saved): Saved {
    const [checksum, ...lines] = (readTextIfPresent(this.#paths.journal) ?? '').split('\n');
    if (update === undefined || checksum !== String(crc32(readTextIfPresent(this.#paths.snapshot) ?? ''))) {
      return { nodeIndexes, update };
    }
    const [services, endpoints] = [new Map(update.services), new Map(update.endpoints)];
    let last = { topology: update.topology, nodeIndexes };
    for (const line of lines) {
      const entry = parseEntry(line);
      if (entry === undefined) {
        break;
      }
      entry.services.forEach(([id, service]) => services.set(id, service ?? undefined));
      entry.endpoints.forEach(([id, endpoint]) => endpoints.set(id, endpoint ?? undefined));
      last = {
        topology: entry.topology ?? last.topology,
        nodeIndexes: entry.nodeIndexes ?? last.nodeIndexes,
      };
    }
    return {
      nodeIndexes: last.nodeIndexes,
      update: { topology: last.topology, isComplete: true, services, endpoints },
    };
  }
}

function parseEntry(line: string): z.infer<typeof Entry> | undefined {
  try {
    return Entry.parse(JSON.parse(line));
  } catch {
    return undefined;
  }
}

function savedTopology(cluster: ClusterTopology): z.infer<typeof SavedTopology> {
  const { nodeId, dataPathAddr, dataPathPort } = cluster.self;
  return {
    self: { nodeId, dataPathAddr, dataPathPort },
    networks: [...cluster.networks],
    peers: [...cluster.peers],
    publishIpv6: cluster.publishIpv6,
    isolation: cluster.isolation,
  };
}
