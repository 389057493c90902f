import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { parseMessage } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { supports, type Node } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { HostStreamOpen, StreamOpen } from '@skep/wire';
import { z } from 'zod';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import { controlsOf, readPipe, writePipe, type BytePipe } from '../../transport/byte-pipe.ts';
import type { AgentStream } from '../dispatcher/session/session-streams.ts';

/** Streams volume data to and from nodes, on the leader only. A volume is never buffered in full. */
export interface NodeVolumes {
  /** Returns the names of the node's local volumes. @throws SwarmError. */
  list(nodeId: string): Promise<readonly string[]>;
  /** Returns a tar archive of a volume. */
  save(nodeId: string, name: string): Readable;
  /** Creates a volume from a tar archive. @throws SwarmError, also if the volume exists and is not empty. */
  load(nodeId: string, name: string, tar: AsyncIterable<Uint8Array>): Promise<void>;
  /** Opens a duplex stream. The caller checks that the agent's session level supports it. @throws SwarmError. */
  open(nodeId: string, request: HostStreamOpen): BytePipe;
}

interface Ports extends ReadsState {
  openOnNode(nodeId: string, open: StreamOpen): AgentStream;
}

/** @throws SwarmError `failed_precondition` that names the nodes whose agents are too old for volume backups. */
export function assertVolumeBackupsSupported(tx: ReadTx): void {
  const old = tx
    .list('node')
    .filter((node) => node.status.state === 'ready' && !supportsVolumeStreams(node))
    .map(({ id }) => nodeTitle(tx, id))
    .sort();
  if (old.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `volume backups require a newer version of Skep on all nodes: upgrade ${old.join(', ')}, then try again`,
      { details: { nodes: old } },
    );
  }
}

export function nodeVolumes(ports: Ports): NodeVolumes {
  const open = (nodeId: string, request: StreamOpen): BytePipe => {
    const { node, title } = ports.view((tx) => ({
      node: tx.get('node', nodeId),
      title: nodeTitle(tx, nodeId),
    }));
    if (node === undefined) {
      throw new SwarmError('not_found', `node ${nodeId} not found`);
    }
    if (node.status.state !== 'ready') {
      throw new SwarmError('unavailable', `${title} is ${node.status.state}`);
    }
    if (!supportsVolumeStreams(node)) {
      throw new SwarmError(
        'failed_precondition',
        `Skep on ${title} is too old for volume backups; upgrade that node`,
      );
    }
    return pipeOf(ports.openOnNode(nodeId, request));
  };
  return {
    open,
    list: async (nodeId) => {
      const names = await text(readPipe(open(nodeId, { kind: 'listVolumes' })));
      return parseMessage(z.array(z.string()), names, `volume list from node ${nodeId}`);
    },
    save: (nodeId, name) => readPipe(open(nodeId, { kind: 'saveVolume', name })),
    load: (nodeId, name, tar) => writePipe(open(nodeId, { kind: 'loadVolume', name }), tar),
  };
}

function supportsVolumeStreams({ description }: Node): boolean {
  return supports({ description }, 'volumeStreams');
}

function pipeOf(stream: AgentStream): BytePipe {
  return {
    ...controlsOf(stream),
    onData: (callback) => {
      stream.onPart(({ data }) => {
        if (data !== undefined) {
          callback(data);
        }
      });
    },
    send: (data) => stream.send({ channel: 'stdin', data }),
    end: () => {
      stream.send({ end: true });
    },
  };
}
