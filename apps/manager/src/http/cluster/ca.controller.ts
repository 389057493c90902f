import { Controller, Inject } from '@nestjs/common';
import type { CaStatusView, RequestOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { caRotationEnv, prepareRoot } from '@skep/controlplane/ca-rotation';
import { newObjectId, type Clock, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import {
  cancelCaRotation,
  caRotationProgress,
  resumeCaRotation,
  rotateCa,
  type CaRotationEnv,
} from '@skep/orchestrator/admin/cluster/ca-rotation';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { Writer } from '../../audit/writer.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toCaRotationView, toRootCaView } from '../../views/views.ts';

const target = ({ id, spec }: Cluster) => ({ kind: 'cluster', id, name: spec.name });

@Controller()
export class CaController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  #env(): CaRotationEnv {
    return caRotationEnv(() => newObjectId(this.randomBytes), this.randomBytes);
  }

  @Handles('getCaStatus')
  status(): CaStatusView {
    return this.controlPlane.view((tx) => {
      const cluster = requireCluster(tx);
      const root = toRootCaView(cluster.ca);
      const rotation = toCaRotationView(cluster);
      if (rotation === undefined) {
        return { root };
      }
      const { stepId: _stepId, ...shown } = rotation;
      const nodes = caRotationProgress(tx).sort((a, b) => a.name.localeCompare(b.name));
      return { root, rotation: { ...shown, nodes } };
    });
  }

  @Handles('rotateCa')
  async rotate(@Input() { body }: RequestOf<'rotateCa'>, @From() caller: Caller): Promise<CaStatusView> {
    const root = await prepareRoot(body, {
      cluster: this.controlPlane.view(requireCluster),
      nowMs: this.clock.nowMs(),
      clientTls: this.controlPlane.serverCertificate(),
    });
    const detail = [toRootCaView(root).fingerprint, ...(root.externalUrls ?? [])].join(', ');
    await this.writer.write<Cluster>(caller, { action: 'ca.rotate', target, detail }, (tx) =>
      rotateCa(tx, root, this.#env()),
    );
    return this.status();
  }

  @Handles('cancelCaRotation')
  async cancel(@From() caller: Caller): Promise<CaStatusView> {
    await this.writer.write<Cluster>(caller, { action: 'caRotation.cancel', target }, (tx) =>
      cancelCaRotation(tx, this.#env()),
    );
    return this.status();
  }

  @Handles('resumeCaRotation')
  async resume(@From() caller: Caller): Promise<CaStatusView> {
    await this.writer.write<Cluster>(caller, { action: 'caRotation.resume', target }, (tx) =>
      resumeCaRotation(tx, this.#env()),
    );
    return this.status();
  }
}
