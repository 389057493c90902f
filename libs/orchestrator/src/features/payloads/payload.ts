import { SwarmError, isDeepEqual } from '@skep/kernel';
import {
  CONFIG_BYTES_MAX,
  SECRET_BYTES_MAX,
  payloadTemplate,
  type Config,
  type ConfigSpec,
  type Secret,
  type SecretSpec,
} from '@skep/model';
import { readSetting } from '@skep/model/settings';
import { FILE_LABEL } from '@skep/model/stack-label';
import { VAULT_LABEL } from '@skep/model/vault';
import { servicesReferencing, type WriteTx } from '@skep/store';

import { assertVersion, invalidField, type ControlEnv } from '../../core/commands/env.ts';
import { startingRunUsing, retirePayload, type PayloadKind } from '../../core/commands/payload-versions.ts';
import { resolvePayload } from '../../core/commands/resolve.ts';
import { assertStackInProject, isSameProject } from '../references/project-references.ts';
import { heldError, holdersOf } from '../references/retained-objects.ts';

const BYTES_MAX = { secret: SECRET_BYTES_MAX, config: CONFIG_BYTES_MAX } as const;

interface NewPayload {
  readonly spec: SecretSpec | ConfigSpec;
  readonly data: Uint8Array;
  /** See `Secret`. */
  readonly declaredDigest?: string | undefined;
}

/** @throws SwarmError `invalid_argument` for the size or the template, `name_conflict` "secret x already exists". */
export function createPayload(
  tx: WriteTx,
  kind: PayloadKind,
  { spec, data, declaredDigest }: NewPayload,
  env: ControlEnv,
): Secret | Config {
  const limit = BYTES_MAX[kind];
  // A directory that is copied into a stack can have empty files.
  const isEmpty = data.byteLength === 0 && spec.labels?.[FILE_LABEL] === undefined;
  if (isEmpty || data.byteLength >= limit) {
    throw invalidField('data', `${kind} data must be larger than 0 and less than ${String(limit)} bytes`);
  }
  assertStackInProject(tx, spec);
  assertVaultLabel(kind, spec);
  if (spec.templating !== undefined) {
    payloadTemplate(data, `${kind} ${spec.name}`);
  }
  return tx.create(kind, {
    id: env.newId(),
    spec,
    data: new Uint8Array(data),
    ...(declaredDigest === undefined ? {} : { declaredDigest }),
  });
}

/** With an invalid label, a secret would keep its first value without an error. */
function assertVaultLabel(kind: PayloadKind, { labels }: SecretSpec): void {
  const reference = readSetting(labels, VAULT_LABEL);
  if (kind === 'secret' && !reference.ok) {
    throw invalidField(`labels.${VAULT_LABEL}`, reference.error.message);
  }
}

export interface UpdatePayloadInput {
  /** ID or name. */
  readonly ref: string;
  readonly spec: SecretSpec;
  /** If set, it must equal the stored data. */
  readonly data?: Uint8Array;
  readonly version?: number;
}

/** Changes the labels. @throws SwarmError `invalid_argument` "only updates to Labels are allowed". */
export function updatePayload(tx: WriteTx, kind: PayloadKind, input: UpdatePayloadInput): Secret | Config {
  const stored = resolvePayload(tx, kind, input.ref);
  assertVersion(stored, input.version);
  const isSameData = input.data === undefined || isDeepEqual(input.data, stored.data);
  if (input.spec.name !== stored.spec.name || !isSameData) {
    throw new SwarmError('invalid_argument', 'only updates to Labels are allowed');
  }
  assertStackInProject(tx, input.spec);
  assertVaultLabel(kind, input.spec);
  return tx.update(kind, { ...stored, spec: input.spec });
}

/** @throws SwarmError `invalid_argument` "secret 'x' is in use by the following service: web". */
export function removePayload(tx: WriteTx, kind: PayloadKind, ref: string): Secret | Config {
  const payload = resolvePayload(tx, kind, ref);
  const names = servicesReferencing(tx, kind, payload.id)
    .map(({ spec }) => (isSameProject(tx, spec.name, payload.spec.name) ? spec.name : '(another project)'))
    .sort();
  if (names.length > 0) {
    throw new SwarmError(
      'invalid_argument',
      `${kind} '${payload.spec.name}' is in use by the following ${names.length === 1 ? 'service' : 'services'}: ${names.join(', ')}`,
      { details: { services: names } },
    );
  }
  const task = startingRunUsing(tx, kind, payload.id);
  if (task !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `${kind} '${payload.spec.name}' is in use by task ${task.id} of ${task.serviceName}, which has not started yet; try again when it is running or has ended`,
      { details: { services: [task.serviceName] } },
    );
  }
  const holders = holdersOf(tx, payload.id);
  const failed = holders.find(({ hasFailed }) => hasFailed);
  if (failed !== undefined) {
    throw heldError(kind, payload.spec.name, failed);
  }
  if (holders.length === 0) {
    tx.remove(kind, payload.id, { version: payload.version });
  } else {
    // Docker clients remove an object right after the update that drops it, so only its name is released now.
    retirePayload(tx, kind, { ...payload, pendingDelete: true });
  }
  return payload;
}
