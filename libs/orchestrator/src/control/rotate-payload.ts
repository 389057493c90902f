import { SwarmError, isDeepEqual } from '@skep/kernel';
import type { Config, Secret, Service, ServiceSpec } from '@skep/model';
import { servicesThatNeed, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from './env.ts';
import { formerNameOf, retirePayload } from './payload-versions.ts';
import { createConfig, createSecret } from './payload.ts';
import { resolveConfig, resolveSecret, resolveService } from './resolve.ts';
import { updateService } from './service.ts';

type PayloadKind = 'secret' | 'config';

export interface RotatePayloadInput {
  /** Id or name. */
  readonly ref: string;
  /** The new value; absent: no new version is made, and the services get the newest there is. */
  readonly data?: Uint8Array;
  /** Services that get the new version now, by id or name. Others keep theirs until they are named here. */
  readonly services: readonly string[];
}

export interface RotatedPayload {
  readonly payload: Secret | Config;
  readonly services: readonly { readonly before: Service; readonly after: Service }[];
}

/**
 * Gives a secret or config a new value: a new version under the same name. The version before stays, under a name with a
 * number, for the services that still have it and for rollbacks.
 * @throws SwarmError `failed_precondition` "secret x has this value already"; `invalid_argument` for a former version, and
 *   for a service that does not use it; and what {@link createSecret} and {@link updateService} throw.
 */
export function rotatePayload(
  tx: WriteTx,
  kind: PayloadKind,
  input: RotatePayloadInput,
  env: ControlEnv,
): RotatedPayload {
  const current: Secret | Config =
    kind === 'secret' ? resolveSecret(tx, input.ref) : resolveConfig(tx, input.ref);
  const newest = formerNameOf(current);
  if (newest !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `${kind} ${current.spec.name} is a previous version of ${newest}; rotate ${newest} instead`,
      { details: { kind, name: newest } },
    );
  }
  const { data } = input;
  const payload = data === undefined ? current : addVersion(tx, kind, { current, data, env });
  const versions = versionIds(tx, kind, payload);
  const services = input.services.map((ref) => {
    const before = resolveService(tx, ref);
    const spec = withVersion(before.spec, kind, { versions, id: payload.id });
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

/** Services that still have a former version, by name. */
export function servicesBehind(tx: ReadTx, kind: PayloadKind, payload: Secret | Config): readonly Service[] {
  const former = [...versionIds(tx, kind, payload)].filter((id) => id !== payload.id);
  const users = former.flatMap((id) => servicesThatNeed(tx, kind, id));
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
  retirePayload(tx, kind, current);
  return kind === 'secret' ? createSecret(tx, { spec, data }, env) : createConfig(tx, { spec, data }, env);
}

/** Ids of all versions of a secret or config, the newest among them. */
function versionIds(tx: ReadTx, kind: PayloadKind, { spec }: Secret | Config): ReadonlySet<string> {
  const all: readonly (Secret | Config)[] = tx.list(kind);
  return new Set(
    all
      .filter((each) => each.spec.name === spec.name || formerNameOf(each) === spec.name)
      .map(({ id }) => id),
  );
}

/** The spec with one version in the place of any other; undefined when it has none. */
function withVersion(
  spec: ServiceSpec,
  kind: PayloadKind,
  { versions, id }: { readonly versions: ReadonlySet<string>; readonly id: string },
): ServiceSpec | undefined {
  const { container } = spec.task;
  const { secrets = [], configs = [] } = container;
  const hasOne =
    kind === 'secret'
      ? secrets.some(({ secretId }) => versions.has(secretId))
      : configs.some(({ configId }) => versions.has(configId));
  if (!hasOne) {
    return undefined;
  }
  // The name is filled in: a service may have named a former version.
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
