import { parentPort, workerData } from 'node:worker_threads';

import { encodeCbor } from '@skep/kernel';

import { AckBatcher } from '../../transport/bridge/ack-batcher.ts';
import type { ChannelCommand, ChannelEvent } from '../../transport/bridge/channel-protocol.ts';
import { TALLY, type FleetData, type FleetCommand } from './fleet-protocol.ts';
import { SimulatedAgent } from './simulated-agent.ts';

/** A worker thread that runs many fake agents, connected to the manager's channels. */
const { channels, nodeIds, tally } = workerData as FleetData;
/** The reconnect delay after the manager closes a session. */
const RECONNECT_MS = 500;
const byChannel = new Map<number, { readonly agent: SimulatedAgent; readonly sent: AckBatcher }>();
let lastChannel = 0;

function post(event: ChannelEvent): void {
  channels.postMessage(event);
}

const agents = nodeIds.map(
  (nodeId, index) =>
    new SimulatedAgent(nodeId, {
      index,
      send: (channel, message) => {
        // Copy the frame, as the Raft thread does. Otherwise the encoder's 64 KiB buffer would be transferred.
        const data = new Uint8Array(encodeCbor(message));
        channels.postMessage({ op: 'frame', id: channel, data } satisfies ChannelEvent, [data.buffer]);
      },
      count: (what) => {
        tally[TALLY[what]] = (tally[TALLY[what]] ?? 0) + 1;
      },
    }),
);

function connect(agent: SimulatedAgent): void {
  lastChannel += 1;
  const id = lastChannel;
  const sent = new AckBatcher((bytes) => {
    post({ op: 'sent', id, bytes });
  });
  byChannel.set(id, { agent, sent });
  post({
    op: 'open',
    id,
    path: '/session',
    query: {},
    peer: { nodeId: agent.nodeId, role: 'worker', clusterId: 'cluster', certificatePem: '' },
    remoteAddress: agent.address,
  });
  agent.connected(id);
}

channels.on('message', (command: ChannelCommand) => {
  if (command.op === 'send') {
    const channel = byChannel.get(command.id);
    channel?.sent.add(command.data.byteLength);
    channel?.agent.receive(command.id, command.data);
  } else if (command.op === 'close') {
    const agent = byChannel.get(command.id)?.agent;
    byChannel.delete(command.id);
    post({ op: 'closed', id: command.id, code: command.code, reason: command.reason });
    if (agent?.lost(command.id) === true) {
      setTimeout(connect, RECONNECT_MS, agent);
    }
  }
});

parentPort?.on('message', (order: FleetCommand) => {
  agents.slice(order.from, order.to).forEach(connect);
});
