// Warnings about host paths, and about the label that makes them data directories.
import {
  DATA_DIRECTORIES_LABEL,
  DISPOSABLE_LABEL,
  dataDirectoryOf,
  dataDirectoryProblem,
  isLabelSet,
  isWithinDirectory,
  listedDataDirectories,
  normalizeHostPath,
  type Mount,
  type Service,
} from '@skep/model';

import type { VolumeIndex } from '../copies/volume-index.ts';
import { isTemplated, mountsOf, warning, type VolumeWarning } from '../copies/warnings-context.ts';

/** Sockets, devices and the host's own files are not the data of a service. */
const SYSTEM_PATH = /^\/(?:$|(?:dev|proc|sys|run|etc|lib|var\/run|var\/log)(?:\/|$))|\.sock$/;

const bindsOf = (service: Service): Mount[] => mountsOf(service).filter(({ type }) => type === 'bind');

/** Whether a service may keep data in a host path that is not a data directory. */
export function isUntrackedData(
  { spec: { labels } }: Service,
  { type, source = '', readOnly }: Mount,
): boolean {
  return (
    type === 'bind' &&
    readOnly !== true &&
    !SYSTEM_PATH.test(source) &&
    !isLabelSet(labels, DISPOSABLE_LABEL) &&
    dataDirectoryOf(source, labels) === undefined
  );
}

/** Entries of the label that have no effect. Released versions accepted any value, so they are not errors. */
export function labelWarnings(_index: VolumeIndex, service: Service): VolumeWarning[] {
  const isMounted = (path: string): boolean =>
    bindsOf(service).some(
      (mount) =>
        isTemplated(mount) ||
        isWithinDirectory(normalizeHostPath(mount.source ?? ''), normalizeHostPath(path)),
    );
  const texts = listedDataDirectories(service.spec.labels).flatMap((path) => {
    const problem =
      dataDirectoryProblem(path) ?? (isMounted(path) ? undefined : 'contains no source of a bind mount');
    return problem === undefined
      ? []
      : [
          `${JSON.stringify(path.slice(0, 200))} in the label ${DATA_DIRECTORIES_LABEL} ${problem}, so it is ignored; list the host paths of bind mounts, separated by commas`,
        ];
  });
  return texts.map((text) => warning('directory_label', service, text));
}
