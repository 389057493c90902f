import { defined } from '@skep/kernel';

import { STACK_LABEL } from '../base/stack-label.ts';
import type { PreStartStep } from './container-hooks.ts';
import { stepImageOf, type ContainerSpec } from './container-spec.ts';
import { secretVariableOf } from './secret-variables.ts';

/** Returns the `pre_start` steps that run once per release. They precede the others in the list. */
export const releaseStepsOf = ({ hooks }: ContainerSpec): PreStartStep[] =>
  hooks?.preStart?.filter(({ perReplica }) => perReplica !== true) ?? [];

/** Returns the `pre_start` steps that a node runs before each task. */
export const replicaStepsOf = ({ hooks }: ContainerSpec): PreStartStep[] =>
  hooks?.preStart?.filter(({ perReplica }) => perReplica === true) ?? [];

/** Returns a container as its node gets it. Release steps are separate tasks, so a replica needs none of their images. */
export function withoutReleaseSteps(container: ContainerSpec): ContainerSpec {
  if (container.hooks?.preStart === undefined) {
    return container;
  }
  const steps = replicaStepsOf(container);
  return {
    ...container,
    hooks: defined({ ...container.hooks, preStart: steps.length > 0 ? steps : undefined }),
  };
}

const variableOf = (line: string): string | undefined => line.split('=', 1)[0];

/**
 * Returns the container of a step. It has the service's data and configuration. As in Docker Compose, it has neither
 * the service's entrypoint nor its capabilities, devices or read-only root.
 */
export function stepContainerOf(base: ContainerSpec, step: PreStartStep): ContainerSpec {
  const overridden = new Set(step.env?.map(variableOf));
  const stack = base.labels?.[STACK_LABEL];
  const isServiceUser = step.user === undefined && step.image === undefined;
  return defined<ContainerSpec>({
    image: stepImageOf(base, step),
    args: step.command,
    env: [...(base.env ?? []).filter((line) => !overridden.has(variableOf(line))), ...(step.env ?? [])],
    dir: step.workingDir ?? base.dir,
    user: isServiceUser ? base.user : step.user,
    groups: isServiceUser ? base.groups : undefined,
    mounts: base.mounts,
    imageMounts: base.imageMounts,
    // A secret variable would take precedence over the step's variable.
    secrets: base.secrets?.filter(({ file }) => !overridden.has(secretVariableOf(file.name))),
    configs: base.configs,
    hosts: base.hosts,
    dns: base.dns,
    ulimits: base.ulimits,
    privileges: base.privileges,
    // The owners of the files in a volume depend on the user namespace.
    hostAccess: defined({ privileged: step.privileged, usernsMode: base.hostAccess?.usernsMode }),
    stopGracePeriodNs: base.stopGracePeriodNs,
    init: base.init,
    healthcheck: { test: ['NONE'] },
    // Proxies discover containers by their labels.
    labels: { ...(stack === undefined ? {} : { [STACK_LABEL]: stack }), 'traefik.enable': 'false' },
  });
}
