import { SwarmError } from '@skep/kernel';
import {
  ATTACHMENTS_PATH,
  AttachmentsAnswer,
  type AttachmentPlace,
  type AttachmentsQuestion,
  type WireContainer,
  type WireNetwork,
} from '@skep/wire';

import type { MembershipState, NodeTls } from './identity-store.ts';
import { ManagerLine, askManagers } from './manager-line.ts';

const LINE = { path: ATTACHMENTS_PATH, answer: AttachmentsAnswer, timeoutMs: 10_000 };

/** What a host asks its managers about containers that are on cluster networks by themselves. */
export interface AttachmentsLine {
  /** False once the node has left the swarm. */
  readonly isMember: () => boolean;
  /** Tells of all such containers; answers the place of each on its networks. */
  readonly tell: (containers: readonly WireContainer[]) => Promise<readonly AttachmentPlace[]>;
  /** The network that a name or an id means, when containers can join it. */
  readonly find: (network: string) => Promise<WireNetwork | undefined>;
}

/** As long as this node has a state it is in the swarm of these managers. */
export function attachmentsLine(
  state: () => MembershipState,
  identity: () => Promise<NodeTls>,
): AttachmentsLine {
  const ask = async (
    question: AttachmentsQuestion,
  ): Promise<Exclude<AttachmentsAnswer, { t: 'refused' }>> => {
    const tls = await identity();
    const managers = state().managers.map(({ addr }) => addr);
    return askManagers(managers, (addr) => askOne(new ManagerLine(addr, tls, LINE), question));
  };
  return {
    isMember: () => {
      try {
        return state().nodeId !== '';
      } catch {
        return false;
      }
    },
    tell: async (containers) => {
      const answer = await ask({ t: 'attachments', containers: [...containers] });
      return answer.t === 'attached' ? answer.places : [];
    },
    find: async (network) => {
      const answer = await ask({ t: 'network', network });
      return answer.t === 'network' ? answer.network : undefined;
    },
  };
}

/** @throws SwarmError `unimplemented` when the manager is of a version that knows only tasks. */
async function askOne(
  line: ManagerLine<AttachmentsQuestion, AttachmentsAnswer>,
  question: AttachmentsQuestion,
): Promise<Exclude<AttachmentsAnswer, { t: 'refused' }>> {
  try {
    return await line.ask(question);
  } catch (error) {
    throw error instanceof SwarmError && error.details['isUnknown'] === true
      ? new SwarmError(
          'unimplemented',
          'the managers are too old to attach standalone containers to overlay networks: upgrade Skep on the managers',
        )
      : error;
  } finally {
    line.close();
  }
}
