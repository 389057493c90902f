import { isSidecar, isJobMode, type ServiceSpec } from '@skep/model';
import { parseAutoscale } from '@skep/model/autoscale-labels';
import { READINESS_COMMAND_LABEL, READINESS_LABELS, readinessCheckOf } from '@skep/model/readiness-check';

import { invalidField } from '../../core/commands/env.ts';

/** @throws SwarmError if the labels `skep.readiness.*` cannot have their effect. */
export function assertReadinessCheck(spec: ServiceSpec): void {
  const label = READINESS_LABELS.find((each) => spec.labels?.[each] !== undefined);
  if (label === undefined) {
    return;
  }
  const problem = problemOf(spec);
  if (problem !== undefined) {
    throw invalidField(`labels.${label}`, `label ${label}: ${problem}`);
  }
}

function problemOf(spec: ServiceSpec): string | undefined {
  const check = readinessCheckOf(spec);
  if (check === undefined) {
    return `the readiness check has no command; set ${READINESS_COMMAND_LABEL}, or remove the labels skep.readiness.*`;
  }
  if (isJobMode(spec.mode)) {
    return 'a job cannot have a readiness check, because its exit code is its result; remove the label';
  }
  if (isSidecar(spec)) {
    return 'a sidecar gets its traffic through its target; set the readiness check on that service';
  }
  return check.standbyExitCode !== undefined && parseAutoscale(spec).type === 'on'
    ? 'standbys take no load, so the service cannot be autoscaled; remove skep.readiness.standby-exit-code or the autoscaling labels'
    : undefined;
}
