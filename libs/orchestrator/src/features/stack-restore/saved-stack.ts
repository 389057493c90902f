// Reads a stack from the cluster state in a backup.
import { defined } from '@skep/kernel';
import {
  STACK_LABEL,
  currentReleaseOf,
  type Secret,
  type Service,
  type ServiceSpec,
  type StackDefinition,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { originalNameOf, originalSpecOf, type PayloadKind } from '../../core/commands/payload-versions.ts';
import { runsOnce } from '../../core/revisions/revisions.ts';
import { imageDigestOf } from '../images/image-digests.ts';
import { objectIdsOf } from '../references/retained-objects.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';
import type { StackVolumeCopy } from './choose-backup.ts';

/** Something that a restore leaves out. */
export interface Omission {
  readonly kind: 'volume' | 'mount' | 'port' | 'label' | 'network' | 'host-access' | 'git';
  readonly name: string;
  readonly reason: string;
}

export const belongsTo = (stack: string, { labels }: Pick<ServiceSpec, 'labels'>): boolean =>
  labels?.[STACK_LABEL] === stack;

/**
 * Returns the revision that wrote a service's data. An update counts only if one of its tasks was running when the state
 * or a volume was saved. `copies` are those of the backup.
 */
export function writingSpecOf(
  saved: ReadTx,
  { id, spec, lastGood }: Service,
  copies: readonly StackVolumeCopy[],
): ServiceSpec {
  const isUpdated =
    lastGood === undefined ||
    saved
      .tasksByService(id)
      .some(({ specVersion, status }) => specVersion > lastGood.specVersion && status.state === 'running') ||
    hasCopyOfRelease(saved, spec, copies);
  return isUpdated ? spec : lastGood.spec;
}

/** Volumes are saved after the state, so a release in progress can reach a service in between. */
function hasCopyOfRelease(saved: ReadTx, spec: ServiceSpec, copies: readonly StackVolumeCopy[]): boolean {
  const stack = saved.byName('stack', spec.labels?.[STACK_LABEL] ?? '');
  if (stack === undefined || currentReleaseOf(stack).isUnproven !== true) {
    return false;
  }
  const written = new Set(
    copies
      .filter((copy) => copy.stack === stack.name && copy.revision === stack.revision)
      .map(({ name }) => name),
  );
  return saved
    .list('volume')
    .some(({ name, users = [] }) => written.has(name) && users.some(({ service }) => service === spec.name));
}

/** Returns the services of a stack, and the objects that they use, including external ones. */
export function savedDefinition(
  saved: ReadTx,
  name: string,
  copies: readonly StackVolumeCopy[],
): StackDefinition {
  const owned = objectsOfStack(saved, name);
  const services = owned.services.map((service) => ({
    service,
    spec: writingSpecOf(saved, service, copies),
  }));
  const usedIds = [...new Set(services.flatMap(({ spec }) => objectIdsOf(spec)))];
  const secrets = payloadsOf(saved, 'secret', usedIds);
  const configs = payloadsOf(saved, 'config', usedIds);
  const nameOf = (id: string): string =>
    (secrets.get(id) ?? configs.get(id) ?? saved.get('network', id))?.spec.name ?? id;
  const stack = saved.byName('stack', name);
  // The Compose file of a release that was not running does not describe these services.
  const file = services.every(({ service, spec }) => spec === service.spec) ? stack : undefined;
  return defined<StackDefinition>({
    services: services.map(({ service, spec }) =>
      defined({
        spec: withReferences(spec, (_kind, { id }) => nameOf(id)),
        digest: imageDigestOf(service, spec),
        isOneShot: runsOnce(saved, service),
        hasSafeDefaults: service.hasSafeDefaults,
      }),
    ),
    networks: usedIds.flatMap((id) => saved.get('network', id)?.spec ?? []),
    secrets: [...secrets.values()],
    configs: [...configs.values()],
    source: file?.source,
    variables: file?.variables,
    packed: file?.copies?.find(({ revision }) => revision === file.revision)?.packed,
    failureAction: stack?.failureAction,
    isQuarantined: stack?.isQuarantined,
  });
}

/** A previous version gets its original name back, unless another version is in use too. */
function payloadsOf(
  saved: ReadTx,
  kind: PayloadKind,
  ids: readonly string[],
): Map<string, StackDefinition['secrets'][number]> {
  const used = ids.flatMap((id) => saved.get(kind, id) ?? []);
  const versions = Map.groupBy(used, (payload) => originalNameOf(payload) ?? payload.spec.name);
  return new Map(
    used.map((payload: Secret) => {
      const original = originalSpecOf(payload);
      const spec = versions.get(original.name)?.length === 1 ? original : payload.spec;
      return [
        payload.id,
        defined<StackDefinition['secrets'][number]>({
          spec,
          data: payload.data,
          declaredDigest: payload.declaredDigest,
        }),
      ];
    }),
  );
}

/** Replaces each reference to a network, secret or config with a reference by name. */
export function withReferences(
  spec: ServiceSpec,
  nameOf: (
    kind: PayloadKind | 'network',
    reference: { readonly id: string; readonly name: string },
  ) => string,
): ServiceSpec {
  const { container, networks } = spec.task;
  const task = defined<ServiceSpec['task']>({
    ...spec.task,
    networks: networks?.map((each) => ({
      ...each,
      target: nameOf('network', { id: each.target, name: each.target }),
    })),
    container: defined({
      ...container,
      secrets: container.secrets?.map(({ secretId: id, secretName: name, file }) => ({
        secretId: '',
        secretName: nameOf('secret', { id, name }),
        file,
      })),
      configs: container.configs?.map(({ configId: id, configName: name, file }) => ({
        configId: '',
        configName: nameOf('config', { id, name }),
        file,
      })),
    }),
  });
  return { ...spec, task };
}
