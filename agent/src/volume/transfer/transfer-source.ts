import { existsSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { unescape } from 'node:querystring';
import { buffer } from 'node:stream/consumers';

import { SwarmError, errorMessage } from '@skep/kernel';
import type { HostResponse, VolumeRequest } from '@skep/wire';
import type { Logger } from 'pino';

import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import type { StagingPaths, TransferredVolume } from '../../engine/volume/local/volume-layout.ts';
import { sendProduced } from '../sync/streams.ts';
import type { TreeSync } from '../sync/tree-sync.ts';
import { openCopy, type CopySource } from './copy-source.ts';
import {
  CATALOG_PART_BYTES,
  HEADERS,
  KEY_BYTES,
  PATH_PREFIX,
  STATUS_OTHER_BASE,
  encodeError,
} from './transfer-protocol.ts';
import { keyOf, type TransferStore } from './transfer-store.ts';

type Offer = Extract<VolumeRequest, { readonly ask: 'offerVolume' }>;

export interface SourcePorts {
  readonly volumes: LocalVolumes;
  readonly store: TransferStore;
  readonly sync: Pick<TreeSync, 'diff' | 'catalogDigest'>;
  readonly port: () => Promise<number | undefined>;
  /** Throws if a container runs on the volume. */
  readonly checkUnused: (name: string, options: { readonly allowTasks: boolean }) => Promise<void>;
  readonly log: Logger;
}

/** The source of moves: serves a volume to the one node that the leader has named. */
export class TransferSource {
  readonly #ports: SourcePorts;
  readonly #grants = new Map<string, Offer>();

  constructor(ports: SourcePorts) {
    this.#ports = ports;
  }

  async offer(offer: Offer): Promise<HostResponse<'offerVolume'>> {
    const port = await this.#ports.port();
    if (port === undefined) {
      throw new SwarmError(
        'failed_precondition',
        'the source node does not accept connections from other nodes; check its image-port setting and its log',
      );
    }
    const { labels, dataId, clock } = await this.#checkMovable(offer);
    this.#grants.set(keyOf(offer), offer);
    // The directory makes the node report the transfer, so the leader also discards a forgotten grant.
    await this.#ports.store.prepare(offer);
    return { port, labels, dataId, clock };
  }

  /** Revokes the grants of one transfer, or all grants. */
  revoke(transferId?: string): void {
    for (const [key, grant] of this.#grants) {
      if (transferId === undefined || grant.transferId === transferId) {
        this.#grants.delete(key);
      }
    }
  }

  async serve(nodeId: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [transferId = '', volume = '', resource] = (request.url ?? '').slice(PATH_PREFIX.length).split('/');
    const grant = this.#grants.get(keyOf({ transferId, volume: unescape(volume) }));
    if (grant?.toNodeId !== nodeId) {
      // Temporary: grants are lost in a restart, and the leader repeats the offer.
      const error = new SwarmError('unavailable', 'the volume is not offered to this node');
      response.writeHead(403, { [HEADERS.error]: encodeError(error) }).end();
      return;
    }
    try {
      switch (`${request.method ?? ''} ${resource ?? ''}`) {
        case 'GET changes':
          await this.#sendChanges(grant, request, response);
          break;
        case 'PUT catalog':
          await this.#receiveCatalog(grant, request);
          break;
        default:
          response.writeHead(404);
      }
    } catch (error) {
      this.#ports.log.warn({ transferId, volume, err: errorMessage(error) }, 'failed to send a volume');
      if (response.headersSent) {
        response.addTrailers({ [HEADERS.error]: encodeError(error) });
      } else {
        response.writeHead(500, { [HEADERS.error]: encodeError(error) });
      }
    }
    response.end();
  }

  async #checkMovable({ volume: name, isFinal }: Offer): Promise<CopySource> {
    const volume = await openCopy(this.#ports.volumes, name, 'move');
    await this.#ports.checkUnused(name, { allowTasks: !isFinal });
    return volume;
  }

  async #sendChanges(grant: Offer, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { store, sync, volumes } = this.#ports;
    const key = Buffer.from(String(request.headers[HEADERS.key]), 'hex');
    if (key.length !== KEY_BYTES) {
      throw new SwarmError('invalid_argument', `header ${HEADERS.key} must have ${String(KEY_BYTES)} bytes`);
    }
    await store.replaceJob({ ...grant, isSource: true }, async (paths, signal) => {
      if (!(await this.#hasBase(paths, request.headers[HEADERS.base]))) {
        response.writeHead(STATUS_OTHER_BASE);
        return;
      }
      const send = async (): Promise<void> => {
        const { root } = await this.#checkMovable(grant);
        response
          .writeHead(200, { trailer: HEADERS.error, [HEADERS.live]: String(!grant.isFinal) })
          .flushHeaders();
        await sendProduced(sync.diff({ root, catalogPath: paths.baseCatalog, key }), response, signal);
      };
      await (grant.isFinal ? volumes.gate.block([grant.volume], signal, send) : send());
    });
  }

  /** An uploaded catalog becomes the base when it has the digest that the target asks for. */
  async #hasBase({ baseCatalog }: StagingPaths, digest: unknown): Promise<boolean> {
    const matches = async (path: string): Promise<boolean> =>
      existsSync(path) && (await this.#ports.sync.catalogDigest(path)) === digest;
    if (await matches(uploadPath(baseCatalog))) {
      await rename(uploadPath(baseCatalog), baseCatalog);
      return true;
    }
    await rm(uploadPath(baseCatalog), { force: true });
    return matches(baseCatalog);
  }

  async #receiveCatalog(id: TransferredVolume, request: IncomingMessage): Promise<void> {
    const offset = Number(request.headers[HEADERS.offset]);
    const length = Number(request.headers['content-length']);
    if (!Number.isSafeInteger(offset) || !(length <= CATALOG_PART_BYTES)) {
      throw new SwarmError('invalid_argument', 'the catalog part has an invalid offset or length');
    }
    const part = await buffer(request);
    await this.#ports.store.replaceJob({ ...id, isSource: true }, async ({ baseCatalog }) => {
      const file = await open(uploadPath(baseCatalog), offset === 0 ? 'w' : 'a', 0o600);
      try {
        if ((await file.stat()).size !== offset) {
          throw new SwarmError('unavailable', 'the parts of the catalog arrived out of order');
        }
        await file.appendFile(part);
      } finally {
        await file.close();
      }
    });
  }
}

const uploadPath = (baseCatalog: string): string => `${baseCatalog}.upload`;
