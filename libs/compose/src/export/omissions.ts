import type { ServiceSpec } from '@skep/model';

/** Describes the settings of a service that have an effect, but that a single Compose file cannot express. */
export function omissionsOf({ mode, task }: ServiceSpec): string[] {
  const { container, placement, resources } = task;
  const isLimitedJob = mode.type === 'replicated-job' && mode.maxConcurrent < mode.totalCompletions;
  const hasNamedResources = resources?.reservations?.generic?.some(({ value }) => typeof value === 'string');
  return [
    ...(isLimitedJob ? [`the limit of ${String(mode.maxConcurrent)} concurrent tasks`] : []),
    ...(container.privileges?.seccomp?.mode === 'custom' ? ['the custom seccomp profile'] : []),
    ...((placement?.platforms?.length ?? 0) > 1 ? ['all platforms except the first'] : []),
    ...(hasNamedResources === true ? ['the named generic resources'] : []),
  ];
}
