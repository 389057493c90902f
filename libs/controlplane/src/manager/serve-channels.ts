import { randomUUID } from 'node:crypto';

import { processTimers } from '@skep/io/timers';
import { boundVolumes, neededVolumeNames } from '@skep/orchestrator';
import { recordMemberState } from '@skep/orchestrator/features/floating-ip/floating-ip';
import type { Logger } from 'pino';

import { recordSocketRequests } from '../cluster/audit/socket-requests.ts';
import { notLeader } from '../transport/leader-errors.ts';
import { serveRpc, type RpcHandlers } from '../transport/rpc-server.ts';
import type { ManagerComponents } from './manager-components.ts';

/** The session's message loop and the Raft thread serve these calls. */
type ServedElsewhere = 'findLeader' | 'addMember' | 'setMemberAddress';

/** Registers the handler of each call and stream on the manager port. */
export function serveChannels(components: ManagerComponents, log: Logger): void {
  const { raft, dispatcher, followers, certificates, logins, attachments, images, upgrades } = components;
  const handlers: Omit<RpcHandlers, ServedElsewhere> = {
    session: (channel) => dispatcher.accept(channel),
    forward: (channel) => followers.acceptRequests(channel),
    relay: (channel) => followers.acceptStream(channel),
    join: (request, { channel }) => certificates.join(request, channel),
    joinInfo: (request, { channel }) => certificates.joinInfo(request, channel.remoteAddress),
    renewCertificate: (request, { channel }) => certificates.renew(request, channel),
    pullCredentials: (request, { nodeId }) => logins.nextCredentials(request, nodeId),
    setAttachments: (request, context) => attachments.set(request, context),
    findNetwork: ({ network }) => ({ t: 'network', network: attachments.find(network) }),
    findImage: (request, context) => images.find(request, context),
    resolveImage: (request, { nodeId }) => images.resolve(request, nodeId),
    spareImages: (request, { nodeId }) => images.spare(request, nodeId),
    boundVolumes: (_request, { nodeId }) => ({
      t: 'volumeNames',
      names: components.view((tx) => neededVolumeNames(tx, nodeId)),
      bound: components.view((tx) => boundVolumes(tx, nodeId)),
    }),
    auditSocketRequests: async ({ requests }, { nodeId }) => {
      const { replica } = components;
      const actor = { name: `node:${nodeId}`, from: nodeId, via: 'node' } as const;
      await replica.update({ actor, requestId: requests[0]?.id ?? '' }, (tx) =>
        recordSocketRequests(tx, { nodeId, requests }, (logIndex) =>
          replica.store.historyAfter(logIndex, Infinity),
        ),
      );
      return { t: 'recorded' };
    },
    reportFloatingIp: async (report, { nodeId }) => {
      const actor = { name: `node:${nodeId}`, from: nodeId, via: 'node' } as const;
      await components.replica.update({ actor, requestId: randomUUID() }, (tx) =>
        recordMemberState(tx, nodeId, report),
      );
      return { t: 'recorded' };
    },
    reportUpgrade: (request, { nodeId }) => upgrades.server.report(request, nodeId),
    readPackage: (request, { nodeId }) => upgrades.server.readPackage(request, nodeId),
  };
  serveRpc(raft.channels, handlers, {
    log,
    timers: processTimers,
    isClone: (channel) => dispatcher.clones.isKnownClone(channel),
    isManager: (nodeId) => components.view((tx) => tx.get('node', nodeId))?.spec.role === 'manager',
    assertLeader: () => {
      if (!components.leadership.isLeading) {
        throw notLeader(raft.status().leader?.addr);
      }
    },
  });
}
