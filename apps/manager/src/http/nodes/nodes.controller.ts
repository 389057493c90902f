import { Controller, Inject } from '@nestjs/common';
import { roleHolds, type NodeView, type RequestOf, type ResponseOf } from '@skep/contract';
import type { ControlPlane, UpdateContext, EventDraft } from '@skep/controlplane';
import { coded, type AuditDetail } from '@skep/controlplane/audit';
import { SwarmError, mergePatch } from '@skep/kernel';
import { NodeSpec, failoverSettingsOf, type Node, type NodeRole } from '@skep/model';
import { systemReservedOn } from '@skep/model/system-reserved';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import { acceptClone } from '@skep/orchestrator/admin/nodes/node-clones';
import { exclusionWarnings } from '@skep/orchestrator/admin/nodes/node-exclusions';
import { failOverNodes } from '@skep/orchestrator/admin/nodes/node-failover';
import { assertVersion } from '@skep/orchestrator/core/commands/env';
import { nodeProblem, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { Writer, toUpdateContext } from '../../audit/writer.ts';
import { LeaderClient } from '../../core/leader-client.ts';
import { Localized } from '../../core/localized.decorator.ts';
import { findNode, nodeName } from '../../core/lookup.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { hasLabel, isAny, toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { validateValue } from '../../request/validate.ts';
import { withWhy } from '../../views/findings.ts';
import { markStale } from '../../views/node-freshness.ts';

interface SpecChange {
  readonly ref: string;
  readonly version?: number | undefined;
  readonly toSpec: (node: Node) => NodeSpec;
}

function withReservation(tx: ReadTx, node: Node): NodeView {
  const setting = tx.cluster()?.systemReserved;
  return setting === undefined ? node : { ...node, systemReserved: systemReservedOn(node, setting) };
}

@Controller()
export class NodesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
  ) {}

  @Handles('listNodes')
  list(@Input() { query }: RequestOf<'listNodes'>, @Localized() reader: Reader): ResponseOf<'listNodes'> {
    const { role, availability, state, nodeLabel } = query;
    return this.controlPlane.view((tx) => {
      const all = tx.list('node').map((node) => markStale(node, this.leader.freshness));
      const nodes = all.filter(
        (node) =>
          (role === undefined || node.spec.role === role) &&
          (availability === undefined || node.spec.availability === availability) &&
          (state === undefined || node.status.state === state) &&
          isAny(nodeLabel, (label) => hasLabel(node.spec.labels, label)),
      );
      const page = toPage(nodes, query, (node) => ({
        id: node.id,
        name: nodeName(node),
        labels: node.description?.engine.labels,
      }));
      const items = page.items.map((node) =>
        withWhy(withReservation(tx, node), nodeProblem(node, all, failoverSettingsOf(tx.cluster())), reader),
      );
      return { ...page, items, rev: tx.logIndex };
    });
  }

  /** Returns a node with the explanation of its problem, if any. */
  @Handles('getNode')
  get(@Input() { params }: RequestOf<'getNode'>, @Localized() reader: Reader): NodeView {
    const all = this.controlPlane.view((tx) => tx.list('node'));
    const node = this.#get(params.node);
    const view = this.controlPlane.view((tx) => withReservation(tx, node));
    const failover = this.controlPlane.view((tx) => failoverSettingsOf(tx.cluster()));
    return withWhy(view, nodeProblem(node, all, failover), reader);
  }

  @Handles('patchNode')
  patch(
    @Input() { params, query, body }: RequestOf<'patchNode'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchNode'>> {
    const isOperation = Object.keys(body).every((key) => key === 'availability');
    if (!isOperation) {
      assertMayWrite(caller, "may only change a node's availability");
    }
    return this.#changeSpec(
      {
        ref: params.node,
        version: query.version,
        toSpec: (node) => validateValue(NodeSpec, mergePatch(node.spec, body)),
      },
      caller,
    );
  }

  @Handles('putNode')
  put(
    @Input() { params, query, body }: RequestOf<'putNode'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putNode'>> {
    return this.#changeSpec({ ref: params.node, version: query.version, toSpec: () => body }, caller);
  }

  @Handles('promoteNode')
  promote(
    @Input() { params }: RequestOf<'promoteNode'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'promoteNode'>> {
    return this.#changeSpec(
      { ref: params.node, toSpec: ({ spec }) => ({ ...spec, role: 'manager' }) },
      caller,
    );
  }

  @Handles('demoteNode')
  demote(
    @Input() { params }: RequestOf<'demoteNode'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'demoteNode'>> {
    return this.#changeSpec(
      { ref: params.node, toSpec: ({ spec }) => ({ ...spec, role: 'worker' }) },
      caller,
    );
  }

  @Handles('failOverNodes')
  async failOver(
    @Input() { body }: RequestOf<'failOverNodes'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'failOverNodes'>> {
    const isPoweredOff = body.poweredOff === true;
    if (isPoweredOff) {
      assertMayWrite(caller, 'may not confirm that a node is powered off');
    }
    const action = isPoweredOff ? 'node.powered-off' : 'node.failover';
    const { rev, value } = await this.writer.write<Node[]>(
      caller,
      {
        action,
        target: ([node, ...more]) =>
          node === undefined || more.length > 0 ? { kind: 'node' } : targetOf(node),
        detail: (nodes) =>
          nodes.length === 0 ? coded('none') : coded('text', nodes.map(nodeName).join(', ')),
        events: (nodes) => nodes.map((node) => failoverEvent(action, node, caller)),
      },
      (tx) => failOverNodes(tx, { ...body, nodes: body.nodes?.map((ref) => this.#find(tx, ref).id) }),
    );
    return { rev, items: value.map(({ id }) => this.#get(id)) };
  }

  @Handles('acceptNodeClone')
  async acceptClone(
    @Input() { params, body }: RequestOf<'acceptNodeClone'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'acceptNodeClone'>> {
    const { rev, value } = await this.writer.write<Node>(
      caller,
      { action: 'node.accept', target: targetOf, detail: ({ clones }) => coded('text', clones?.addr ?? '') },
      (tx) => acceptClone(tx, { node: this.#find(tx, params.node).id, addr: body.addr }),
    );
    return { rev, item: this.#get(value.id) };
  }

  @Handles('removeNode')
  async remove(
    @Input() { params, query }: RequestOf<'removeNode'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeNode'>> {
    const node = this.#get(params.node);
    const context: UpdateContext<void> = toUpdateContext(caller, {
      action: 'node.remove',
      target: targetOf(node),
      ...(query.poweredOff === true && { detail: coded('text', '--powered-off') }),
    });
    const { rev } = await this.controlPlane.removeNode(context, node.id, {
      force: query.force === true,
      poweredOff: query.poweredOff === true,
    });
    return { rev };
  }

  /**
   * The control plane changes the role, because it must protect the quorum. The other fields change in one transaction.
   */
  async #changeSpec(change: SpecChange, caller: Caller): Promise<ResponseOf<'patchNode'>> {
    const node = this.#get(change.ref);
    assertVersion(node, change.version);
    const desiredRole = change.toSpec(node).role;
    let rev: number | undefined;
    if (desiredRole !== node.spec.role) {
      rev = await this.#changeRole(node, desiredRole, caller);
    }
    const before = this.#get(node.id);
    if (!isSameSpec(change.toSpec(before), before.spec) || rev === undefined) {
      const detail = detailOf(before.spec, change.toSpec(before));
      const result = await this.writer.write<Node>(
        caller,
        {
          action: 'node.update',
          target: targetOf(node),
          ...(detail === undefined ? {} : { detail }),
          events: (after) => availabilityEvents(before, after, caller),
        },
        (tx) => {
          const current = this.#find(tx, node.id);
          const version = rev === undefined ? change.version : undefined;
          const spec = { ...change.toSpec(current), role: current.spec.role };
          return updateNode(tx, { node: node.id, spec, version });
        },
      );
      rev = result.rev;
    }
    const item = this.#get(node.id);
    const warnings = this.controlPlane.view((tx) => exclusionWarnings(tx, node, item));
    return { rev, item, ...(warnings.length === 0 ? {} : { warnings }) };
  }

  async #changeRole(node: Node, role: NodeRole, caller: Caller): Promise<number> {
    const action = role === 'manager' ? 'node.promote' : 'node.demote';
    const context: UpdateContext<void> = toUpdateContext(caller, { action, target: targetOf(node) });
    const { rev } =
      role === 'manager'
        ? await this.controlPlane.promoteNode(context, node.id)
        : await this.controlPlane.demoteNode(context, node.id);
    return rev;
  }

  #get(ref: string): Node {
    return markStale(
      this.controlPlane.view((tx) => this.#find(tx, ref)),
      this.leader.freshness,
    );
  }

  #find(tx: ReadTx, ref: string): Node {
    return findNode(tx, ref, this.controlPlane.nodeId);
  }
}

function assertMayWrite({ principal: { role } }: Caller, restriction: string): void {
  if (!roleHolds(role, 'node.write')) {
    throw new SwarmError('permission_denied', `the role ${role} ${restriction}`, {
      details: { permission: 'node.write', role },
    });
  }
}

function failoverEvent(
  action: 'node.failover' | 'node.powered-off',
  node: Node,
  { actor }: Caller,
): EventDraft {
  const outcome = action === 'node.failover' ? 'failed over' : 'confirmed as powered off';
  return {
    action,
    severity: 'warning',
    target: targetOf(node),
    message: `node ${nodeName(node)} was ${outcome} by ${actor.name}`,
    attributes: { by: actor.name },
  };
}

function targetOf(node: Node): { kind: string; id: string; name: string } {
  return { kind: 'node', id: node.id, name: nodeName(node) };
}

function isSameSpec(a: NodeSpec, b: NodeSpec): boolean {
  return describeChanges(a, b) === '';
}

/** The console offers to undo a change of availability, so the detail has both values as parameters. */
function detailOf(before: NodeSpec, after: NodeSpec): AuditDetail | undefined {
  if (isSameSpec(before, after)) {
    return undefined;
  }
  const what = describeChanges(before, after);
  if (before.availability !== after.availability) {
    const params = { what, availabilityBefore: before.availability, availabilityAfter: after.availability };
    return [{ code: 'text', params }];
  }
  return before.name === after.name && before.role === after.role ? coded('labels') : coded('text', what);
}

function describeChanges(before: NodeSpec, after: NodeSpec): string {
  const keys = ['name', 'labels', 'role', 'availability'] as const;
  return keys
    .filter((key) => JSON.stringify(before[key] ?? null) !== JSON.stringify(after[key] ?? null))
    .map((key) => (key === 'labels' ? 'labels' : `${key} ${before[key] ?? ''} -> ${after[key] ?? ''}`))
    .join(', ');
}

/** Returns the event of an availability change. It names the actor, which explains why tasks moved. */
function availabilityEvents(before: Node, after: Node, { actor }: Pick<Caller, 'actor'>): EventDraft[] {
  const { availability } = after.spec;
  const name = nodeName(after);
  return availability === before.spec.availability
    ? []
    : [
        {
          action: `node.${availability}`,
          severity: 'info',
          target: { kind: 'node', id: after.id, name },
          message: `node ${name} was set to ${availability} by ${actor.name}`,
          attributes: { by: actor.name },
        },
      ];
}
