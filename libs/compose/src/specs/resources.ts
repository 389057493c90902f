import { defined } from '@skep/kernel';
import type { ResourceRequirements } from '@skep/model';

import type { ComposeService } from '../shape/compose-file.ts';

/**
 * Returns the resources of a service. `deploy.resources` takes precedence over `cpus`, `mem_limit` and similar keys.
 */
export function toResources(service: ComposeService): ResourceRequirements | undefined {
  const { limits, reservations } = service.deploy?.resources ?? {};
  const limited = defined({
    nanoCpus: nanos(limits?.cpus ?? service.cpus),
    memoryBytes: limits?.memory ?? service.mem_limit,
    pids: limits?.pids ?? service.pids_limit,
  });
  const reserved = defined({
    nanoCpus: nanos(reservations?.cpus),
    memoryBytes: reservations?.memory ?? service.mem_reservation,
    generic: toGeneric(reservations),
  });
  const hasAny = [limited, reserved].some((part) => Object.keys(part).length > 0);
  return hasAny || service.deploy?.resources !== undefined
    ? defined({ limits: orAbsent(limited, limits), reservations: orAbsent(reserved, reservations) })
    : undefined;
}

/** An empty section is kept only if the file has it. */
const orAbsent = <T extends object>(part: T, section: object | undefined): T | undefined =>
  section === undefined && Object.keys(part).length === 0 ? undefined : part;

type Reservations = NonNullable<NonNullable<ComposeService['deploy']>['resources']>['reservations'];

function toGeneric(reservations: Reservations): { kind: string; value: number }[] | undefined {
  const found = (reservations?.generic_resources ?? []).flatMap(({ discrete_resource_spec: spec }) =>
    spec?.kind === undefined || spec.value === undefined ? [] : [{ kind: spec.kind, value: spec.value }],
  );
  return found.length === 0 ? undefined : found;
}

const nanos = (cpus: number | undefined): number | undefined =>
  cpus === undefined ? undefined : Math.round(cpus * 1e9);
