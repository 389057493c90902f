import { exportStack } from '@skep/compose';
import { STACK_LABEL, type ServiceSpec } from '@skep/model';

import type { ImagePlan } from './images.ts';
import { NO_OBJECTS } from './objects.ts';
import type { TargetState } from './target.ts';
import { networkNamesOf } from './workloads.ts';

const PLACEHOLDER = new TextEncoder().encode('placeholder');

export function withImage(spec: ServiceSpec, image: string): ServiceSpec {
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image } } };
}

export const plannedImage = ({ pull, copy }: ImagePlan): string => pull ?? copy?.tag ?? '';

/**
 * Generates the Compose file of a stack. Secrets and configs are external, so the file has no secret values. For a dry
 * run, `missing` declares the objects that do not exist yet, with placeholders.
 */
export function composeFileOf(
  name: string,
  services: readonly ServiceSpec[],
  target: Pick<TargetState, 'networks'>,
  missing = NO_OBJECTS,
): string {
  const used = new Set(services.flatMap(networkNamesOf));
  const owned = target.networks
    .map(({ spec }) => spec)
    .filter((spec) => used.has(spec.name) && spec.labels?.[STACK_LABEL] === name);
  const declare = (kind: 'secrets' | 'configs'): { name: string; data: Uint8Array }[] =>
    missing[kind].map(({ Spec }) => ({ name: Spec.Name ?? '', data: PLACEHOLDER }));
  return exportStack({
    name,
    services,
    networks: [...owned, ...missing.networks],
    secrets: declare('secrets'),
    configs: declare('configs'),
  });
}
