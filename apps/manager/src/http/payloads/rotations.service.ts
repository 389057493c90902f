import { Inject, Injectable } from '@nestjs/common';

import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { changeEvent, coded, recordRevision } from '@skep/controlplane/audit';
import { defined } from '@skep/kernel';
import { resolveConfig, resolveSecret } from '@skep/orchestrator/control/resolve';
import {
  rotatePayload,
  servicesOnOldVersions,
  type RotatedPayload,
} from '@skep/orchestrator/control/rotate-payload';

import { assertAccess } from '../../access/authorization.ts';
import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import type { Caller } from '../../request/request-context.ts';
import { toConfigView, toSecretView, toServiceView } from '../../views/views.ts';

type PayloadKind = 'secret' | 'config';
type Body = RequestOf<'rotateSecret'>['body'];
type Rotated = Pick<ResponseOf<'rotateSecret'>, 'rev' | 'services' | 'outdatedServices'> & {
  readonly id: string;
};

/** Creates new versions of secrets and configs, and updates services to use them. */
@Injectable()
export class RotationsService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  async rotateSecret(ref: string, body: Body, caller: Caller): Promise<ResponseOf<'rotateSecret'>> {
    const { id, ...rest } = await this.#rotate('secret', { ref, body }, caller);
    return { ...rest, item: this.controlPlane.view((tx) => toSecretView(resolveSecret(tx, id))) };
  }

  async rotateConfig(ref: string, body: Body, caller: Caller): Promise<ResponseOf<'rotateConfig'>> {
    const { id, ...rest } = await this.#rotate('config', { ref, body }, caller);
    return { ...rest, item: this.controlPlane.view((tx) => toConfigView(resolveConfig(tx, id))) };
  }

  async #rotate(
    kind: PayloadKind,
    { ref, body }: { readonly ref: string; readonly body: Body },
    caller: Caller,
  ): Promise<Rotated> {
    const { services = [] } = body;
    if (services.length > 0) {
      assertAccess(caller.principal, 'service.write');
    }
    const data = body.data === undefined ? undefined : new Uint8Array(Buffer.from(body.data, 'base64'));
    const { value, rev } = await this.writer.write<RotatedPayload>(
      caller,
      {
        action: `${kind}.rotate`,
        target: ({ payload }) => specTarget(kind)(payload),
        detail: ({ services: updated }) =>
          updated.length === 0
            ? coded('newVersion')
            : coded('forServices', updated.map(({ after }) => after.spec.name).join(', ')),
        events: ({ services: updated }) =>
          updated.map(({ after: { id, spec } }) => changeEvent('updated', { id, name: spec.name }, caller)),
      },
      (tx) => {
        const rotated = rotatePayload(tx, kind, defined({ ref, data, services }), this.ids);
        rotated.services.forEach(({ after }) => {
          recordRevision(tx, after, caller);
        });
        return rotated;
      },
    );
    return this.controlPlane.view((tx) => ({
      rev,
      id: value.payload.id,
      services: value.services.flatMap(({ after }) => {
        const service = tx.get('service', after.id);
        return service === undefined ? [] : [toServiceView(tx, service)];
      }),
      outdatedServices: servicesOnOldVersions(tx, kind, value.payload).map(({ id, spec }) => ({
        id,
        name: spec.name,
      })),
    }));
  }
}
