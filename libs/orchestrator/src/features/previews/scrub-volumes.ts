// A scrub runs on temporary copies of the original volumes. Only its result is loaded into the volumes of the preview.
import { SwarmError } from '@skep/kernel';
import {
  STACK_LABEL,
  sidecarTargetOf,
  startAfterOf,
  type Mount,
  type Preview,
  type ServiceSpec,
} from '@skep/model';

/** Ends the name of each volume that has original data. */
export const ORIGINAL_SUFFIX = '.skep-original';
/** Ends the name of the volume with the result of one service. */
export const RESULT_SUFFIX = '.skep-result';
/** The directory of the mounts `notes`, `result` and `volumes/NAME` in the services of a scrub. */
export const SCRUB_ROOT = '/.skep-seed';

const TEMPLATE = /\{\{.*?\}\}/;

/** Whether the source of a mount, which can have templates, may expand to a name. */
export function matchesSource(source: string, name: string): boolean {
  const [first = '', ...parts] = source.split(TEMPLATE);
  return parts.length === 0 ? source === name : name.startsWith(first) && name.endsWith(parts.at(-1) ?? '');
}

/** Returns the name of a volume below `volumes/`. */
export const directoryOf = (source: string): string => source.replaceAll(/[^\w.-]/g, '_');

/** Returns the volumes that the Compose file gives a service, under their names in the preview. */
export function volumesOf({ name, task }: ServiceSpec): { source: string; isWritable: boolean }[] {
  return (task.container.mounts ?? [])
    .filter(({ type, source = '', target }) => type === 'volume' && source !== '' && !isScrubMount(target))
    .map(({ source = '', readOnly }) => ({
      source: source.replace(ORIGINAL_SUFFIX, '').replaceAll(/\{\{\s*\.Service\.Name\s*\}\}/g, name),
      isWritable: readOnly !== true,
    }));
}

const isScrubMount = (target: string): boolean => target.startsWith(`${SCRUB_ROOT}/`);

/** Returns a service, followed by those that it depends on. */
export function withDependencies(services: readonly ServiceSpec[], first: string): ServiceSpec[] {
  const kept = new Set(services.filter(({ name }) => name === first));
  for (const { labels, task } of kept) {
    const needed = [sidecarTargetOf(task), ...startAfterOf(labels).map(({ service }) => service)];
    services.filter(({ name }) => needed.includes(name)).forEach((spec) => kept.add(spec));
  }
  return [...kept];
}

/** Returns the services that produce a result, each with the volumes that it handles. The scrub service is the first. */
export function exportersOf(services: readonly ServiceSpec[], scrubService: string): Map<string, string[]> {
  const kept = withDependencies(services, scrubService);
  const ending = kept
    .flatMap(({ labels }) => startAfterOf(labels))
    .flatMap(({ service, condition }) => (condition === 'completed' ? service : []));
  const exporters = new Map<string, string[]>();
  for (const spec of kept.filter(({ name }) => !ending.includes(name))) {
    const taken = [...exporters.values()].flat();
    const own = volumesOf(spec).filter(({ source, isWritable }) => isWritable && !taken.includes(source));
    if (own.length > 0 || spec.name === scrubService) {
      exporters.set(spec.name, [...new Set(own.map(({ source }) => source))]);
    }
  }
  return exporters;
}

/**
 * Gives the services of a preview the mounts of the current phase of its seed. Converting twice changes nothing.
 * @throws SwarmError `invalid_argument` if a service could reach original data in another way.
 */
export function withScrubMounts(
  services: readonly ServiceSpec[],
  { id, seed }: Preview,
  scrubService: string,
): readonly ServiceSpec[] {
  const { phase = 'ready', copied = [], loader } = seed ?? {};
  const isOriginal = phase === 'scrubbing';
  if (!isOriginal) {
    services.forEach(assertNoOriginal);
  }
  if (!isOriginal && phase !== 'loading') {
    return services;
  }
  const isCopied = (source: string): boolean => copied.some((name) => matchesSource(source, name));
  const nameOf = (source: string): string =>
    isOriginal && !isCopied(source) ? source + ORIGINAL_SUFFIX : source;
  const mount = (source: string, path: string): Mount => ({
    type: 'volume',
    source,
    target: `${SCRUB_ROOT}/${path}`,
    volume: { noCopy: true, labels: { [STACK_LABEL]: id } },
  });
  const exporters = exportersOf(services, scrubService);
  return services.map((spec) => {
    const { name, task } = spec;
    const writable = volumesOf(spec).flatMap(({ source, isWritable }) => (isWritable ? source : []));
    if (isOriginal && writable.some(isCopied)) {
      throw new SwarmError('invalid_argument', `the volumes of ${name} changed during the seed; redeploy`);
    }
    const own = (task.container.mounts ?? [])
      .filter(({ target }) => !isScrubMount(target))
      .map((each) => {
        const [volume] = volumesOf({ ...spec, task: { container: { image: '', mounts: [each] } } });
        return volume === undefined ? each : { ...each, source: nameOf(volume.source) };
      });
    const handled = isOriginal ? exporters.get(name) : name === loader ? writable : undefined;
    const added = handled && [
      mount(name + RESULT_SUFFIX, 'result'),
      // The notes describe the original data, so they are deleted with it.
      ...(isOriginal ? [mount(`${name}.notes${ORIGINAL_SUFFIX}`, 'notes')] : []),
      ...[...new Set(handled)].map((source) => mount(nameOf(source), `volumes/${directoryOf(source)}`)),
    ];
    return {
      ...spec,
      task: {
        ...task,
        // Logs can quote original data, and would outlast the scrub.
        ...(isOriginal && { logDriver: { name: 'none' } }),
        container: { ...task.container, mounts: [...own, ...(added ?? [])] },
      },
    };
  });
}

function assertNoOriginal({ name, task }: ServiceSpec): void {
  const { source } = task.container.mounts?.find((each) => each.source?.includes(ORIGINAL_SUFFIX)) ?? {};
  if (source !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `${name} mounts ${source}, but names with ${ORIGINAL_SUFFIX} are reserved for the scrub; rename the volume`,
    );
  }
}
