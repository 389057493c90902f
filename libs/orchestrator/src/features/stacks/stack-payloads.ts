import { SwarmError, defined, isDeepEqual, sha256Hex } from '@skep/kernel';
import { STACK_LABEL, type Config, type Secret, type SecretSpec } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { retirePayload } from '../../core/commands/payload-versions.ts';
import { createPayload } from '../payloads/payload.ts';
import type { StackChange } from './stack-service.ts';

export interface StackPayload<S> {
  readonly spec: S;
  /** If absent, the object must exist and keeps its data. */
  readonly data?: Uint8Array;
  /** ID of a previous version to restore, if it still exists. */
  readonly from?: string;
  /** Set for a secret from a backup. See `Secret`. */
  readonly declaredDigest?: string | undefined;
}

export function withoutExistingData(tx: ReadTx, payload: StackPayload<SecretSpec>): StackPayload<SecretSpec> {
  return tx.byName('secret', payload.spec.name) === undefined
    ? payload
    : defined({ spec: payload.spec, from: payload.from });
}

interface PayloadDeploy {
  readonly payload: StackPayload<SecretSpec>;
  readonly input: { readonly name: string; readonly isReset?: boolean };
  readonly env: ControlEnv;
}

/** A manual rotation is drift: it stays until the stack has another value than the one that the rotation replaced. */
export function deploySecret(tx: WriteTx, deploy: PayloadDeploy): StackChange {
  const { spec, data, from = '' } = deploy.payload;
  const previous = tx.get('secret', from);
  const value = previous?.data ?? data;
  const { declaredDigest } = tx.byName('secret', spec.name) ?? {};
  if (declaredDigest === undefined || value === undefined || deploy.input.isReset === true) {
    return deployPayload(tx, 'secret', deploy);
  }
  if ((previous?.declaredDigest ?? sha256Hex(value)) === declaredDigest) {
    const payload = { spec, declaredDigest };
    return { ...deployPayload(tx, 'secret', { ...deploy, payload }), keepsRotation: true };
  }
  const change = deployPayload(tx, 'secret', deploy);
  if (change.op === 'replace') {
    return change;
  }
  tx.patch('secret', change.id, { declaredDigest: undefined });
  return { ...change, op: 'update' };
}

export function deployPayload(
  tx: WriteTx,
  kind: 'secret' | 'config',
  { payload, input, env }: PayloadDeploy,
): StackChange {
  const { spec, data, from, declaredDigest } = payload;
  const { name } = spec;
  const create = (fields: { spec: SecretSpec; data: Uint8Array }): string =>
    createPayload(tx, kind, { ...fields, declaredDigest }, env).id;
  const existing: Secret | Config | undefined = tx.byName(kind, name);
  const previous = from === undefined ? undefined : tx.get(kind, from);
  if (previous !== undefined && !isDeepEqual(previous.data, existing?.data)) {
    if (existing !== undefined) {
      assertOwnedByStack(kind, existing, input.name);
      retirePayload(tx, kind, existing);
    }
    tx.update(kind, defined({ ...previous, spec, pendingDelete: undefined }));
    return { kind, op: 'replace', id: previous.id, name };
  }
  if (existing === undefined) {
    if (data === undefined) {
      throw new SwarmError(
        'not_found',
        `${kind} ${name} is marked as unchanged but does not exist; provide its data`,
        {
          details: { kind, name },
        },
      );
    }
    return { kind, op: 'create', id: create({ spec, data }), name };
  }
  const isSameData = data === undefined || isDeepEqual(existing.data, data);
  if (!isSameData || existing.spec.templating !== spec.templating) {
    assertOwnedByStack(kind, existing, input.name);
    retirePayload(tx, kind, existing);
    return { kind, op: 'replace', id: create({ spec, data: data ?? existing.data }), name };
  }
  if (isDeepEqual(existing.spec, spec)) {
    return { kind, op: 'none', id: existing.id, name };
  }
  tx.update(kind, { ...existing, spec });
  return { kind, op: 'update', id: existing.id, name };
}

/** Prevents a deploy from replacing an object that the stack does not own. */
function assertOwnedByStack(kind: 'secret' | 'config', { spec }: Secret | Config, stack: string): void {
  if (spec.labels?.[STACK_LABEL] !== stack) {
    throw new SwarmError(
      'invalid_argument',
      `${kind} ${spec.name} already exists with different data and does not belong to this stack; use another name`,
      { details: { kind, name: spec.name } },
    );
  }
}
