// The origins of a service update, and what each means for the restrictions of the service.
import { isDeepEqual } from '@skep/kernel';
import { isSameSpec, type Service, type ServiceSpec } from '@skep/model';

import { declareRestrictions, keepRestrictions, restrictedRollback } from '../routes/restrictions.ts';

export type UpdateOrigin =
  /** A user has edited the current spec. */
  | 'edit'
  /** A client has sent a spec that it did not derive from the current one, so a restriction that it lacks may stay. */
  | 'declaration'
  /** Only the tasks restart, so `pre_start` steps that have succeeded do not run again. */
  | 'restart'
  /** The spec is an earlier revision, and the current image counts as rolled back. */
  | 'rollback'
  | 'stack-deploy'
  /** The spec is from an earlier revision of the stack, or from a backup. */
  | 'stack-rollback';

/** Whether a stack has decided about the restrictions, and checks its services together. See `DomainCheck`. */
export const isStackOrigin = (origin: UpdateOrigin | undefined): boolean =>
  origin === 'stack-deploy' || origin === 'stack-rollback';

export const isRollbackOrigin = (origin: UpdateOrigin | undefined): boolean =>
  origin === 'rollback' || origin === 'stack-rollback';

/** Whether a user has submitted a spec that does more than scale the service. The deferred defaults then take effect. */
export function isDeployOf(
  current: ServiceSpec,
  spec: ServiceSpec,
  origin: UpdateOrigin | undefined,
): boolean {
  const isSubmitted = origin === 'edit' || origin === 'declaration' || origin === 'stack-deploy';
  return (
    isSubmitted &&
    (isDeepEqual(spec.mode, current.mode) || !isSameSpec({ ...spec, mode: current.mode }, current))
  );
}

/** Returns `spec` with the restrictions that stay, and the service's declarations after the update. */
export function restrictionsAfter(
  service: Service,
  spec: ServiceSpec,
  origin: UpdateOrigin | undefined,
): Pick<Service, 'spec' | 'declaredRestrictions'> {
  const { declaredRestrictions } = service;
  if (origin === 'rollback') {
    return restrictedRollback(service, spec);
  }
  return origin === 'declaration'
    ? {
        spec: keepRestrictions(service, spec, 'client'),
        declaredRestrictions: declareRestrictions(declaredRestrictions, 'client', spec),
      }
    : { spec, declaredRestrictions };
}
