import { isDeepEqual } from '@skep/kernel';
import { parseSidecarNetwork, type ServiceSpec } from '@skep/model';
import { sidecarProblemOf, targetProblemOf } from '@skep/model/sidecar-rules';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import { sourceOf } from './field-sources.ts';
import type { StackContext } from './stack-context.ts';

/**
 * Validates the services with `network_mode: service:NAME`, and gives them the mode and replica count of their target.
 * `specs` are in the order of the file.
 */
export function resolveSidecars(specs: readonly ServiceSpec[], context: StackContext): ServiceSpec[] {
  const entries = [...(context.file.services ?? [])];
  const byKey = new Map(entries.map(([key], index) => [key, specs[index]]));
  return specs.map((spec, index) => {
    const [key = '', service] = entries[index] ?? [];
    const targetKey = parseSidecarNetwork(service?.network_mode);
    // A single-service file refers to a service of the cluster, so the managers validate it.
    if (service === undefined || targetKey === undefined || context.service !== undefined) {
      return spec;
    }
    const target = byKey.get(targetKey);
    const problem = problemOf(service, spec, { key: targetKey, spec: target });
    if (problem !== undefined) {
      context.report({
        severity: 'error',
        path: ['services', key, ...problem.path],
        message: problem.message,
      });
    }
    return { ...spec, mode: (target ?? spec).mode };
  });
}

function problemOf(
  { deploy = {}, scale, networks }: ComposeService,
  spec: ServiceSpec,
  { key, spec: target }: { readonly key: string; readonly spec: ServiceSpec | undefined },
): { readonly path: DocumentPath; readonly message: string } | undefined {
  if (target === undefined) {
    return {
      path: ['network_mode'],
      message: `service "${key}" is not defined in this file, or its profile is not active`,
    };
  }
  const unfit = targetProblemOf(deploy.mode === undefined ? { ...spec, mode: target.mode } : spec, target);
  if (unfit !== undefined) {
    return { path: ['network_mode'], message: `cannot use the network of ${key}: ${unfit}` };
  }
  if ((deploy.replicas ?? scale) !== undefined && !isDeepEqual(spec.mode, target.mode)) {
    const path = deploy.replicas === undefined ? ['scale'] : ['deploy', 'replicas'];
    return {
      path,
      message: `this service has one task for each task of ${key}; set the replica count there`,
    };
  }
  if (networks !== undefined && networks.size > 0) {
    return {
      path: ['networks'],
      message: `networks cannot be combined with network_mode; move them to ${key}`,
    };
  }
  const problem = sidecarProblemOf(spec, key);
  return problem && { ...problem, path: sourceOf(problem.path.split('.')) };
}
