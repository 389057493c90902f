import { Inject, Injectable } from '@nestjs/common';
import type { MissingNode } from '@skep/contract';
import { HostClient, type ControlPlane } from '@skep/controlplane';
import { coded, detailFields, partsOf, type AuditDetail } from '@skep/controlplane/audit';
import { errorMessage, isSwarmError } from '@skep/kernel';
import type { Node, RegistryCredentials } from '@skep/model';
import { credentialsFor } from '@skep/orchestrator/features/images/credentials';
import { completeState, type ReadTx } from '@skep/store';
import type { HostResponse, HostRequest } from '@skep/wire';

import { AuditLog, type AuditNote } from '../audit/audit-log.ts';
import { findNode, nodeName } from '../core/lookup.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import type { Caller } from '../request/request-context.ts';

/** How long a busy host may delay a list. */
const LIST_MS = 5_000;
/**
 * Time budget for all host operations of one request. It is below the 30 s for which a follower waits for the leader.
 */
export const HOST_WORK_MS = 25_000;

/** Maximum number of credentials that a node tries for one image. */
const CREDENTIALS_MAX = 10;

export interface NodeRef {
  readonly nodeId: string;
  readonly node: string;
}

type ResponseTo<Q extends HostRequest> = HostResponse<Q['ask']>;

/** The responses of a fan-out, and the nodes that did not respond. */
export interface HostResponses<A> {
  readonly responses: readonly { readonly at: NodeRef; readonly response: A }[];
  readonly missing: MissingNode[];
}

/** Sends requests to agents to list and change the containers, images and volumes of their hosts. */
@Injectable()
export class HostsService {
  readonly client: HostClient;
  /** Requests in flight. Concurrent identical requests share one RPC. */
  readonly #inFlight = new Map<string, Promise<unknown>>();

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
  ) {
    this.client = new HostClient(controlPlane);
  }

  /** @throws SwarmError `not_found`. */
  resolveNode(ref: string): NodeRef {
    return toNodeRef(this.view((tx) => findNode(tx, ref, this.controlPlane.nodeId)));
  }

  view<T>(read: (tx: ReadTx) => T): T {
    return this.controlPlane.view(read);
  }

  /** Reads the state of all projects, to decide what a host still needs. */
  viewAll<T>(read: (tx: ReadTx) => T): T {
    return this.view((tx) => read(completeState(tx)));
  }

  /** Queries all nodes, or those in `refs`, concurrently. @throws SwarmError `not_found` for an unknown node. */
  async queryAll<Q extends HostRequest>(
    refs: readonly string[] | undefined,
    request: Q,
    timeoutMs = LIST_MS,
  ): Promise<HostResponses<ResponseTo<Q>>> {
    const nodes = this.view((tx) =>
      refs === undefined
        ? tx.list('node')
        : [...new Set(refs.map((ref) => findNode(tx, ref, this.controlPlane.nodeId)))],
    );
    const responses: { readonly at: NodeRef; readonly response: ResponseTo<Q> }[] = [];
    const missing: MissingNode[] = [];
    const queryNode = async (node: Node): Promise<void> => {
      const at = toNodeRef(node);
      const reason = unavailableReason(node);
      if (reason !== undefined) {
        missing.push({ ...at, ...reason });
        return;
      }
      try {
        responses.push({ at, response: await this.#sendDeduplicated(node.id, request, timeoutMs) });
      } catch (error) {
        const code = isSwarmError(error, 'deadline_exceeded') ? 'timeout' : 'failed';
        missing.push({ ...at, code, reason: errorMessage(error) });
      }
    };
    await Promise.all(nodes.map(queryNode));
    return {
      responses: responses.sort(byNode),
      missing: missing.sort((a, b) => byNode({ at: a }, { at: b })),
    };
  }

  /** Sends a request to one node. @throws the SwarmError that the node returns. */
  send<Q extends HostRequest>(nodeId: string, request: Q, timeoutMs = HOST_WORK_MS): Promise<ResponseTo<Q>> {
    return this.client.request(nodeId, request, timeoutMs);
  }

  /** Returns the credentials for pulling an image: those of the service, if given, and those of the cluster. */
  credentialsFor(image: string, serviceId = ''): RegistryCredentials[] {
    const candidates = this.view((tx) => credentialsFor(completeState(tx), { serviceId, image }));
    const sent = candidates.filter(({ credentials }) => credentials !== undefined).slice(0, CREDENTIALS_MAX);
    for (const { id, registry } of sent) {
      const target = { kind: 'registryLogin', id, name: registry };
      void this.auditLog.recordRepeatedCredentialUse({
        target,
        sentTo: `nodes for a request to ${registry}`,
      });
    }
    return sent.flatMap(({ credentials }) => credentials ?? []);
  }

  audit(
    caller: Pick<Caller, 'principal' | 'requestId'>,
    { node }: NodeRef,
    note: Pick<AuditNote, 'action' | 'target'> & { readonly detail?: AuditDetail },
  ): Promise<void> {
    const detail = [...coded('onNode', node), ...partsOf(note.detail)];
    return this.auditLog.record(caller, {
      action: note.action,
      target: note.target,
      outcome: 'ok',
      ...detailFields(detail),
    });
  }

  #sendDeduplicated<Q extends HostRequest>(
    nodeId: string,
    request: Q,
    timeoutMs: number,
  ): Promise<ResponseTo<Q>> {
    const key = `${nodeId} ${JSON.stringify(request)}`;
    const inFlight = this.#inFlight.get(key) as Promise<ResponseTo<Q>> | undefined;
    if (inFlight !== undefined) {
      return inFlight;
    }
    const response = this.client
      .request(nodeId, request, timeoutMs)
      .finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, response);
    return response;
  }
}

function byNode(a: { readonly at: NodeRef }, b: { readonly at: NodeRef }): number {
  return a.at.node < b.at.node ? -1 : 1;
}

function toNodeRef(node: Node): NodeRef {
  return { nodeId: node.id, node: nodeName(node) };
}

/** Returns why a node cannot be queried, or undefined if it can. */
export function unavailableReason({ status }: Node): Pick<MissingNode, 'code' | 'reason'> | undefined {
  return status.state === 'ready' ? undefined : { code: 'down', reason: `the node is ${status.state}` };
}
