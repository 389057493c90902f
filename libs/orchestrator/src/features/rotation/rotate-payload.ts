import { SwarmError, isDeepEqual, sha256Hex } from '@skep/kernel';
import { STACK_LABEL, type Config, type Secret, type Service, type ServiceSpec } from '@skep/model';
import { VAULT_LABEL } from '@skep/model/vault';
import { servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { originalNameOf, retirePayload, type PayloadKind } from '../../core/commands/payload-versions.ts';
import { resolvePayload, resolveService } from '../../core/commands/resolve.ts';
import { createPayload } from '../payloads/payload.ts';
import { assertRotatedVariables } from '../payloads/secret-variables.ts';
import { updateService } from '../services/service.ts';

export interface RotatePayloadInput {
  /** ID or name. */
  readonly ref: string;
  /** The new value. If absent, the services are updated to the newest existing version. */
  readonly data?: Uint8Array;
  /** IDs or names of the services to update. Other services keep their version. */
  readonly services: readonly string[];
  /** Only such a value may replace that of a secret which follows Vault. */
  readonly isFromVault?: boolean;
}

export interface RotatedPayload {
  readonly payload: Secret | Config;
  readonly services: readonly { readonly before: Service; readonly after: Service }[];
}

/**
 * Creates a new version of a secret or config under the same name. The previous version is renamed to `name.N` and kept
 * for rollbacks and for the services that still use it.
 * @throws SwarmError `failed_precondition` "secret x already has this value"; `invalid_argument` for a previous
 * version, or a service that does not use it; and the errors of {@link createPayload} and {@link updateService}.
 */
export function rotatePayload(
  tx: WriteTx,
  kind: PayloadKind,
  input: RotatePayloadInput,
  env: ControlEnv,
): RotatedPayload {
  const current = resolvePayload(tx, kind, input.ref);
  const newest = originalNameOf(current);
  if (newest !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `${kind} ${current.spec.name} is a previous version of ${newest}; rotate ${newest} instead`,
      { details: { kind, name: newest } },
    );
  }
  const { data } = input;
  const reference = kind === 'secret' ? current.spec.labels?.[VAULT_LABEL] : undefined;
  if (data !== undefined && reference !== undefined && input.isFromVault !== true) {
    throw new SwarmError(
      'failed_precondition',
      `secret ${current.spec.name} follows ${reference} in Vault; change the value there, or remove its label ${VAULT_LABEL}`,
    );
  }
  const payload = data === undefined ? current : addVersion(tx, kind, { current, data, env });
  const services = input.services.map((ref) => {
    const before = resolveService(tx, ref);
    const spec = withNewestVersion(tx, before.spec, kind, payload);
    if (spec === undefined) {
      throw new SwarmError(
        'invalid_argument',
        `service ${before.spec.name} does not use ${kind} ${payload.spec.name}`,
      );
    }
    return { before, after: updateService(tx, { service: before.id, spec }) };
  });
  return { payload, services };
}

/** Returns the services that still use a previous version, sorted by name. */
export function servicesOnOldVersions(
  tx: ReadTx,
  kind: PayloadKind,
  payload: Secret | Config,
): readonly Service[] {
  const previousIds = [...versionIds(tx, kind, payload)].filter((id) => id !== payload.id);
  const users = previousIds.flatMap((id) => servicesReferencing(tx, kind, id));
  return [...new Map(users.map((service) => [service.id, service])).values()].sort((a, b) =>
    a.spec.name < b.spec.name ? -1 : 1,
  );
}

interface AddedVersion {
  readonly current: Secret | Config;
  readonly data: Uint8Array;
  readonly env: ControlEnv;
}

function addVersion(tx: WriteTx, kind: PayloadKind, { current, data, env }: AddedVersion): Secret | Config {
  const { spec } = current;
  if (isDeepEqual(current.data, data)) {
    throw new SwarmError('failed_precondition', `${kind} ${spec.name} already has this value`);
  }
  if (kind === 'secret') {
    assertRotatedVariables(tx, current, data);
  }
  retirePayload(tx, kind, current);
  const declaredDigest = kind === 'secret' ? declaredDigestOf(current) : undefined;
  return createPayload(tx, kind, { spec, data, declaredDigest }, env);
}

/** The user may have revoked the value in a stack's file, so a deploy must be able to recognize it. */
function declaredDigestOf({ spec: { labels = {} }, data, declaredDigest }: Secret): string | undefined {
  return STACK_LABEL in labels && !(VAULT_LABEL in labels) ? (declaredDigest ?? sha256Hex(data)) : undefined;
}

/** Returns the IDs of all versions of a secret or config, including the newest. */
function versionIds(tx: ReadTx, kind: PayloadKind, { spec }: Secret | Config): ReadonlySet<string> {
  const all: readonly (Secret | Config)[] = tx.list(kind);
  return new Set(
    all
      .filter((each) => each.spec.name === spec.name || originalNameOf(each) === spec.name)
      .map(({ id }) => id),
  );
}

/** Points a spec's references at `newest`. Returns undefined if the spec uses none of its versions. */
export function withNewestVersion(
  tx: ReadTx,
  spec: ServiceSpec,
  kind: PayloadKind,
  newest: Secret | Config,
): ServiceSpec | undefined {
  const { id } = newest;
  const versions = versionIds(tx, kind, newest);
  const { container } = spec.task;
  const { secrets = [], configs = [] } = container;
  const hasOne =
    kind === 'secret'
      ? secrets.some(({ secretId }) => versions.has(secretId))
      : configs.some(({ configId }) => versions.has(configId));
  if (!hasOne) {
    return undefined;
  }
  // Clear the name so that it is resolved again: the spec may have named a previous version.
  const next =
    kind === 'secret'
      ? {
          secrets: secrets.map((each) =>
            versions.has(each.secretId) ? { ...each, secretId: id, secretName: '' } : each,
          ),
        }
      : {
          configs: configs.map((each) =>
            versions.has(each.configId) ? { ...each, configId: id, configName: '' } : each,
          ),
        };
  return { ...spec, task: { ...spec.task, container: { ...container, ...next } } };
}
