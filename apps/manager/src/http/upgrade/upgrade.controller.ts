import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, UpgradeView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined } from '@skep/kernel';
import type { Upgrade, UpgradePackage } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import {
  beginUpgrade,
  cancelUpgrade,
  planClusterUpgrade,
  resumeUpgrade,
  latestUpgrade,
} from '@skep/orchestrator/admin/upgrades/upgrade';
import type { ReadTx, WriteTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

/** REST endpoints that upload packages and start, resume or cancel a cluster upgrade. The leader runs the upgrade. */
@Controller()
export class UpgradeController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('getUpgrade')
  get(): ResponseOf<'getUpgrade'> {
    return this.controlPlane.view((tx) => {
      const upgrade = latestUpgrade(tx);
      return { rev: tx.logIndex, ...(upgrade === undefined ? {} : { item: toView(tx, upgrade) }) };
    });
  }

  @Handles('uploadUpgradePackage')
  async upload(
    @Input() { params, body }: RequestOf<'uploadUpgradePackage'>,
  ): Promise<ResponseOf<'uploadUpgradePackage'>> {
    const data = Buffer.from(body.data, 'base64');
    const { heldBytes, ...state } = await this.controlPlane.packages.write({
      ...body,
      digest: params.digest,
      data,
    });
    return { receivedBytes: heldBytes, ...state };
  }

  @Handles('planUpgrade')
  plan(@Input() { body }: RequestOf<'planUpgrade'>): ResponseOf<'planUpgrade'> {
    const packages = this.#packages(body.packages);
    return this.controlPlane.view((tx) => {
      const { nodes, missing, blockers } = planClusterUpgrade(tx, packages);
      return {
        nodes: nodes.map((node) => defined({ ...node })),
        missing: [...missing],
        blockers: [...blockers],
      };
    });
  }

  @Handles('beginUpgrade')
  begin(
    @Input() { body }: RequestOf<'beginUpgrade'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'beginUpgrade'>> {
    const packages = this.#packages(body.packages);
    return this.#change(caller, 'begin', (tx) => beginUpgrade(tx, { ...body, packages }, this.ids));
  }

  @Handles('resumeUpgrade')
  resume(@From() caller: Caller): Promise<ResponseOf<'resumeUpgrade'>> {
    return this.#change(caller, 'resume', (tx) => resumeUpgrade(tx, this.ids));
  }

  @Handles('cancelUpgrade')
  cancel(@From() caller: Caller): Promise<ResponseOf<'cancelUpgrade'>> {
    return this.#change(caller, 'cancel', (tx) => cancelUpgrade(tx, this.ids));
  }

  async #change(
    caller: Caller,
    verb: string,
    fn: (tx: WriteTx) => Upgrade,
  ): Promise<{ rev: number; item: UpgradeView }> {
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: `upgrade.${verb}`,
        target: ({ run }) => ({ kind: 'upgrade', id: run }),
        detail: ({ packages }) => `to ${[...new Set(packages.map(({ version }) => version))].join(', ')}`,
      },
      fn,
    );
    return { rev, item: this.controlPlane.view((tx) => toView(tx, value)) };
  }

  /** @throws SwarmError `failed_precondition` for a package that this leader does not have. */
  #packages(digests: readonly string[]): UpgradePackage[] {
    return digests.map((digest) => {
      const found = this.controlPlane.packages.find(digest);
      if (found === undefined) {
        throw new SwarmError(
          'failed_precondition',
          `the leader does not have the package ${digest.slice(0, 12)}; upload it first`,
        );
      }
      return found;
    });
  }
}

function toView(tx: ReadTx, upgrade: Upgrade): UpgradeView {
  const { id: _id, version: _version, decisions: _decisions, nodes, leftOut, packages, ...rest } = upgrade;
  return {
    ...rest,
    packages,
    nodes: nodes.map(({ taskIds: _taskIds, ...node }) => ({
      ...node,
      name: nodeTitle(tx, node.nodeId),
      version: tx.get('node', node.nodeId)?.description?.engine.version ?? '',
      targetVersion: packages.find(({ digest }) => digest === node.package)?.version ?? '',
    })),
    skipped: leftOut.map((node) => ({ ...node, name: nodeTitle(tx, node.nodeId) })),
  };
}
