import { Inject, Injectable } from '@nestjs/common';

import type { MissingNode } from '@skep/contract';
import { HostClient, type ControlPlane } from '@skep/controlplane';
import { coded, detailFields, partsOf, type AuditDetail } from '@skep/controlplane/audit';
import { errorMessage, isSwarmError } from '@skep/kernel';
import { supports, type Node, type RegistryCredentials } from '@skep/model';
import { credentialsFor } from '@skep/orchestrator/control/credentials';
import type { ReadTx } from '@skep/store';
import type { HostResponse, HostRequest } from '@skep/wire';

import { AuditNotes, type AuditNote } from '../audit/audit-notes.ts';
import { findNode, nodeName } from '../core/lookup.ts';
import type { Caller } from '../request/request-context.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';

/** A host that has more to do than to answer holds a list up no longer than this. */
const LIST_MS = 5_000;
/** All that one request has hosts do ends before a follower, which waits 30 s for the leader, gives up. */
export const HOST_WORK_MS = 25_000;

/** Logins that a node tries for one image. */
const LOGINS_MAX = 10;

export interface NodePlace {
  readonly nodeId: string;
  readonly node: string;
}

type AnswerOf<Q extends HostRequest> = HostResponse<Q['ask']>;

/** What the nodes answered that could. */
export interface HostAnswers<A> {
  readonly answers: readonly { readonly at: NodePlace; readonly answer: A }[];
  readonly missing: MissingNode[];
}

/** Asks nodes what is on their hosts, and has them change it. */
@Injectable()
export class HostsService {
  readonly client: HostClient;
  /** Questions under way: many pages that show the same ask a node once. */
  readonly #asked = new Map<string, Promise<unknown>>();

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(AuditNotes) private readonly notes: AuditNotes,
  ) {
    this.client = new HostClient(controlPlane);
  }

  /** @throws SwarmError `not_found`. */
  place(ref: string): NodePlace {
    return placeOf(this.view((tx) => findNode(tx, ref, this.controlPlane.nodeId)));
  }

  view<T>(read: (tx: ReadTx) => T): T {
    return this.controlPlane.view(read);
  }

  /** Asks all nodes, or those named, at the same time. @throws SwarmError `not_found` for a name that fits none. */
  async askAll<Q extends HostRequest>(
    refs: readonly string[] | undefined,
    question: Q,
    timeoutMs = LIST_MS,
  ): Promise<HostAnswers<AnswerOf<Q>>> {
    const nodes = this.view((tx) =>
      refs === undefined
        ? tx.list('node')
        : [...new Set(refs.map((ref) => findNode(tx, ref, this.controlPlane.nodeId)))],
    );
    const answers: { readonly at: NodePlace; readonly answer: AnswerOf<Q> }[] = [];
    const missing: MissingNode[] = [];
    const askOne = async (node: Node): Promise<void> => {
      const at = placeOf(node);
      const reason = reasonNotToAsk(node);
      if (reason !== undefined) {
        missing.push({ ...at, ...reason });
        return;
      }
      try {
        answers.push({ at, answer: await this.#share(node.id, question, timeoutMs) });
      } catch (error) {
        const code = isSwarmError(error, 'deadline_exceeded') ? 'timeout' : 'failed';
        missing.push({ ...at, code, reason: errorMessage(error) });
      }
    };
    await Promise.all(nodes.map(askOne));
    return { answers: answers.sort(byNode), missing: missing.sort((a, b) => byNode({ at: a }, { at: b })) };
  }

  /** Asks one node, or has it do something. @throws SwarmError as the node says it. */
  ask<Q extends HostRequest>(nodeId: string, question: Q, timeoutMs = HOST_WORK_MS): Promise<AnswerOf<Q>> {
    return this.client.ask(nodeId, question, timeoutMs);
  }

  /** With what a node is to ask for an image: the logins of its service, if there is one, and of the cluster. */
  loginsFor(image: string, serviceId = ''): RegistryCredentials[] {
    const logins = this.view((tx) => credentialsFor(tx, { serviceId, image }));
    const sent = logins.filter(({ credentials }) => credentials !== undefined).slice(0, LOGINS_MAX);
    for (const { id, registry } of sent) {
      const target = { kind: 'registryLogin', id, name: registry };
      void this.notes.credentialsUsedAgain({ target, sentTo: `nodes for a request to ${registry}` });
    }
    return sent.flatMap(({ credentials }) => credentials ?? []);
  }

  /** Puts on record what was done on a host, or read there. */
  note(
    { principal, requestId }: Pick<Caller, 'principal' | 'requestId'>,
    { node }: NodePlace,
    note: Pick<AuditNote, 'action' | 'target'> & { readonly detail?: AuditDetail },
  ): Promise<void> {
    const detail = [...coded('onNode', node), ...partsOf(note.detail)];
    return this.notes.note(
      principal,
      { requestId, from: principal.from },
      { action: note.action, target: note.target, outcome: 'ok', ...detailFields(detail) },
    );
  }

  #share<Q extends HostRequest>(nodeId: string, question: Q, timeoutMs: number): Promise<AnswerOf<Q>> {
    const key = `${nodeId} ${JSON.stringify(question)}`;
    const asked = this.#asked.get(key) as Promise<AnswerOf<Q>> | undefined;
    if (asked !== undefined) {
      return asked;
    }
    const answer = this.client.ask(nodeId, question, timeoutMs).finally(() => this.#asked.delete(key));
    this.#asked.set(key, answer);
    return answer;
  }
}

function byNode(a: { readonly at: NodePlace }, b: { readonly at: NodePlace }): number {
  return a.at.node < b.at.node ? -1 : 1;
}

function placeOf(node: Node): NodePlace {
  return { nodeId: node.id, node: nodeName(node) };
}

/** Why a node cannot tell what is on its host; undefined when it can. */
export function reasonNotToAsk({
  status,
  description,
}: Node): Pick<MissingNode, 'code' | 'reason'> | undefined {
  if (status.state !== 'ready') {
    return { code: 'down', reason: `the node is ${status.state}` };
  }
  return !supports({ description }, 'hostStreams')
    ? {
        code: 'version',
        reason: 'its Skep version is too old to list containers, images and volumes; upgrade the node',
      }
    : undefined;
}
