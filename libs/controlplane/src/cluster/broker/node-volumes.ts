import { SwarmError } from '@skep/kernel';
import { nodeTitle } from '@skep/orchestrator';
import type { HostStreamOpen, StreamOpen } from '@skep/wire';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import { controlsOf, type BytePipe } from '../../transport/byte-pipe.ts';
import type { AgentStream } from '../dispatcher/session/session-streams.ts';

/** Streams volume data to and from nodes, on the leader only. A volume is never buffered in full. */
export interface NodeVolumes {
  /** Opens a duplex stream. @throws SwarmError. */
  open(nodeId: string, request: HostStreamOpen): BytePipe;
}

interface Ports extends ReadsState {
  openOnNode(nodeId: string, open: StreamOpen): AgentStream;
}

export function nodeVolumes(ports: Ports): NodeVolumes {
  const open = (nodeId: string, request: HostStreamOpen): BytePipe => {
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
    return pipeOf(ports.openOnNode(nodeId, request));
  };
  return { open };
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
