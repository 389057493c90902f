import { Inject, Injectable } from '@nestjs/common';
import type { ConfigDataView, RequestOf, ResponseOf, SecretView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { changeEvent, coded, recordRevision } from '@skep/controlplane/audit';
import { recordServiceDeployment } from '@skep/controlplane/deployments';
import { VaultReader, vaultValueOf } from '@skep/controlplane/vault';
import { SwarmError, defined, errorMessage, unwrap } from '@skep/kernel';
import { DEFAULT_PROJECT, type Labels } from '@skep/model';
import { readSetting } from '@skep/model/settings';
import { VAULT_LABEL } from '@skep/model/vault';
import type { PayloadKind } from '@skep/orchestrator/core/commands/payload-versions';
import { resolvePayload } from '@skep/orchestrator/core/commands/resolve';
import { createPayload, removePayload, updatePayload } from '@skep/orchestrator/features/payloads/payload';
import {
  rotatePayload,
  servicesOnOldVersions,
  type RotatedPayload,
} from '@skep/orchestrator/features/rotation/rotate-payload';
import type { WriteTx } from '@skep/store';

import { assertPermission } from '../../access/authorization.ts';
import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { isInStack, specFacts, toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toPayloadView, toServiceView } from '../../views/views.ts';

/** A rotation for more services may fill its Raft entry, so their deployments follow in further entries. */
const DEPLOYMENTS_PER_ENTRY = 64;

const AUDIT_ACTIONS = {
  secret: { create: 'secret.create', update: 'secret.update', remove: 'secret.remove' },
  config: { create: 'config.create', update: 'config.update', remove: 'config.remove' },
} as const;

/** The operations on secrets and configs. Both kinds have the same request and response types. */
@Injectable()
export class PayloadsService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(VaultReader) private readonly vault: VaultReader,
  ) {}

  list(kind: PayloadKind, query: RequestOf<'listSecrets'>['query']): ResponseOf<'listSecrets'> {
    return this.controlPlane.view((tx) => {
      const payloads = tx
        .list(kind)
        .filter(({ spec, pendingDelete }) => pendingDelete !== true && isInStack(spec, query.stack));
      const page = toPage(payloads, query, specFacts);
      return { ...page, items: page.items.map(toPayloadView), rev: tx.logIndex };
    });
  }

  /** Returns a secret or config without its data. */
  get(kind: PayloadKind, ref: string): SecretView {
    return this.controlPlane.view((tx) => toPayloadView(resolvePayload(tx, kind, ref)));
  }

  getConfigWithData(ref: string): ConfigDataView {
    const config = this.controlPlane.view((tx) => resolvePayload(tx, 'config', ref));
    return { ...config, data: Buffer.from(config.data).toString('base64') };
  }

  async create(
    kind: PayloadKind,
    { data, ...spec }: RequestOf<'createSecret'>['body'],
    caller: Caller,
  ): Promise<ResponseOf<'createSecret'>> {
    const bytes = decode(data) ?? (await this.#readVault(spec.labels, caller));
    const { value, rev } = await this.writer.write(
      caller,
      { action: AUDIT_ACTIONS[kind].create, target: specTarget(kind) },
      (tx) => createPayload(tx, kind, { spec, data: bytes }, this.ids),
    );
    return { rev, item: this.get(kind, value.id) };
  }

  async #readVault(labels: Labels | undefined, { principal }: Caller): Promise<Uint8Array> {
    const reference = unwrap(readSetting(labels, VAULT_LABEL));
    if (reference === undefined) {
      const message = `is required, unless the secret has the label ${VAULT_LABEL}`;
      throw new SwarmError('invalid_argument', `data ${message}`, {
        fields: [{ path: 'data', code: 'required', message }],
      });
    }
    try {
      return vaultValueOf(
        await this.vault.read(principal.project ?? DEFAULT_PROJECT, reference.path),
        reference,
      );
    } catch (cause) {
      throw new SwarmError('failed_precondition', errorMessage(cause), { cause });
    }
  }

  async patch(
    kind: PayloadKind,
    ref: string,
    { query, body }: Omit<RequestOf<'patchSecret'>, 'params'>,
    caller: Caller,
  ): Promise<ResponseOf<'patchSecret'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: AUDIT_ACTIONS[kind].update, target: specTarget(kind), detail: coded('labels') },
      (tx) => {
        const spec = { ...resolvePayload(tx, kind, ref).spec, labels: body.labels };
        return updatePayload(
          tx,
          kind,
          defined({ ref, spec, data: decode(body.data), version: query.version }),
        );
      },
    );
    return { rev, item: this.get(kind, value.id) };
  }

  /** Creates a new version, and updates the given services to use it. */
  async rotate(
    kind: PayloadKind,
    ref: string,
    body: RequestOf<'rotateSecret'>['body'],
    caller: Caller,
  ): Promise<ResponseOf<'rotateSecret'>> {
    const { services = [] } = body;
    if (services.length > 0) {
      this.controlPlane.view((tx) => assertPermission(tx, caller.principal, 'service.write'));
    }
    const data = decode(body.data);
    const deploymentIds = new Map<string, string | undefined>();
    const record = (tx: WriteTx, { payload, services: updated }: RotatedPayload, first: number): void => {
      const origin = {
        actor: caller.actor,
        trigger: 'rotation',
        message: `new version of ${kind} ${payload.spec.name}`,
      } as const;
      for (const change of updated.slice(first, first + DEPLOYMENTS_PER_ENTRY)) {
        deploymentIds.set(
          change.after.id,
          recordServiceDeployment(tx, change, { ...origin, id: this.ids.newId() }),
        );
      }
    };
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
        if (rotated.services.length <= DEPLOYMENTS_PER_ENTRY) {
          record(tx, rotated, 0);
        }
        return rotated;
      },
    );
    for (let first = deploymentIds.size; first < value.services.length; first += DEPLOYMENTS_PER_ENTRY) {
      await this.controlPlane.update({ actor: caller.actor, requestId: this.ids.newId() }, (tx) =>
        record(tx, value, first),
      );
    }
    return this.controlPlane.view((tx) => ({
      rev,
      services: value.services.flatMap(({ after }) => {
        const service = tx.get('service', after.id);
        return service === undefined
          ? []
          : [defined({ ...toServiceView(tx, service), deploymentId: deploymentIds.get(after.id) })];
      }),
      outdatedServices: servicesOnOldVersions(tx, kind, value.payload).map(({ id, spec }) => ({
        id,
        name: spec.name,
      })),
      item: this.get(kind, value.payload.id),
    }));
  }

  async remove(kind: PayloadKind, ref: string, caller: Caller): Promise<ResponseOf<'removeSecret'>> {
    const change = { action: AUDIT_ACTIONS[kind].remove, target: specTarget(kind) };
    const { rev } = await this.writer.write(caller, change, (tx) => removePayload(tx, kind, ref));
    return { rev };
  }
}

function decode(base64: string | undefined): Uint8Array | undefined {
  return base64 === undefined ? undefined : new Uint8Array(Buffer.from(base64, 'base64'));
}
