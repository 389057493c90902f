import { dataDirectoryProblem } from '@skep/model';

import type { DocumentPath, Finding } from '../diagnostics/diagnostics.ts';
import { listNames } from '../diagnostics/warnings.ts';
import { canonicalSource, checkoutPathOf, isWithinSource, type RelativeBind } from './directory-locations.ts';
import type { StackContext } from './stack-context.ts';

/** Validates `x-skep.data_directories`. */
export function checkConfiguredDirectories(
  binds: readonly RelativeBind[],
  { file, report }: StackContext,
): void {
  const mounted = binds.map(({ source }) => canonicalSource(source));
  for (const [source, directory] of file['x-skep']?.data_directories ?? []) {
    const path = ['x-skep', 'data_directories', source];
    const problem = dataDirectoryProblem(directory);
    const canonical = canonicalSource(source);
    if (!/^[.~]/.test(source)) {
      const message = 'the key must be the relative source of a mount, such as ./data';
      report({ severity: 'error', path, atKey: true, message });
    } else if (problem !== undefined) {
      const message = `"${directory.slice(0, 80)}" ${problem}; use a directory on the nodes, such as /srv/data`;
      report({ severity: 'error', path, message });
    } else if (!mounted.some((each) => isWithinSource(each, canonical))) {
      const message = `no service mounts ${source}, so this entry is ignored; paths start at the first Compose file`;
      report({ severity: 'warning', path, atKey: true, isDangerous: true, message });
    }
  }
}

/** Reports a relative source that resolves to a directory of an earlier deploy instead of this checkout. */
export function locationFinding(
  source: string,
  path: DocumentPath,
  { locations, variable }: StackContext,
): Finding | undefined {
  const candidates = locations.candidates(source);
  const [directory] = candidates;
  const name = canonicalSource(source);
  if (candidates.length > 1) {
    const message = `${name} has data in several directories: ${listNames(candidates)}; choose one with "x-skep: {data_directories: {${name}: DIRECTORY}}"`;
    return { severity: 'error', path, message };
  }
  if (
    directory === undefined ||
    locations.isConfigured(source) ||
    directory === checkoutPathOf(source, variable)
  ) {
    return undefined;
  }
  const nodes = locations.nodes.get(directory);
  const location = nodes === undefined ? directory : `${directory} on ${nodes}`;
  const remedy = 'to use another directory, set x-skep.data_directories';
  return {
    severity: 'warning',
    path,
    isDangerous: true,
    message: `${name} stays at ${location}, where the stack keeps its data; ${remedy}`,
    group: {
      summary: `these paths stay where the stack keeps its data (${remedy})`,
      subject: `${name} (${location})`,
    },
  };
}
