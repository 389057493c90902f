// What the copy of a stack and the check of a drill may share with the original.
import {
  isDataDirectory,
  isWithinDirectory,
  normalizeHostPath,
  type ContainerSpec,
  type Mount,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

/** A read-only mount does not protect the sockets and devices in these directories. */
const RUNTIME_PATHS = ['/run', '/var/run', '/dev', '/proc', '/var/lib/skep'];

export const isWithin = (path: string, directory: string): boolean =>
  isWithinDirectory(normalizeHostPath(path), normalizeHostPath(directory));

const pathsOverlap = (a: string, b: string): boolean => isWithin(a, b) || isWithin(b, a);

export const dataDirectoriesIn = (tx: ReadTx): string[] =>
  tx
    .list('volume')
    .map(({ name }) => name)
    .filter(isDataDirectory);

/** Whether a bind mount gives no access to live data or to a running program. */
export function isHarmlessBind(
  { source = '', readOnly, bind }: Mount,
  dataDirectories: readonly string[],
): boolean {
  return (
    readOnly === true &&
    bind?.submounts !== 'writable' &&
    normalizeHostPath(source) !== '/' &&
    !source.endsWith('.sock') &&
    ![...RUNTIME_PATHS, ...dataDirectories].some((path) => pathsOverlap(source, path))
  );
}

/** Removes the access to the host's devices and namespaces, except GPUs. */
export function withoutHostAccess({ hostAccess, ...container }: ContainerSpec): ContainerSpec {
  return hostAccess?.gpus === undefined ? container : { ...container, hostAccess: { gpus: hostAccess.gpus } };
}
