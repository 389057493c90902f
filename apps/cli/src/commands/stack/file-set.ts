import { relative, resolve } from 'node:path';

import { STACK_FILES, type Project } from '@skep/compose';
import type { Client } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { ignoreNotFound } from '../../connection/errors.ts';

/** Returns the variable that records the files of a deploy. It is the same in every checkout of the project. */
export function fileSetVariable({
  files,
  folder,
}: Pick<Project, 'files' | 'folder'>): Record<string, string> {
  const names = files.map((file) => (file === '-' ? 'standard input' : relative(folder, resolve(file))));
  return { [STACK_FILES]: names.join(', ') };
}

/**
 * Rejects discovered files that are not those of the stack's last deploy. A development override would otherwise reach
 * production unnoticed. If that deploy recorded no names, the numbers of YAML documents are compared.
 * @throws SwarmError `failed_precondition`.
 */
export async function assertSameFileSet(
  client: Client,
  stack: string,
  {
    source,
    variables,
    paths,
  }: {
    readonly source: string;
    readonly variables: Readonly<Record<string, string>>;
    readonly paths: readonly string[];
  },
): Promise<void> {
  const last = await client.call('getStackSource', { params: { stack } }).catch(ignoreNotFound);
  if (last === undefined) {
    return;
  }
  const lastFiles = last.variables?.[STACK_FILES];
  const lastCount = countDocuments(last.source);
  if (lastFiles === undefined ? lastCount === countDocuments(source) : lastFiles === variables[STACK_FILES]) {
    return;
  }
  const before =
    lastFiles ?? (lastCount === 1 ? 'a single file' : `${String(lastCount)} files or YAML documents`);
  const flags = paths.map((path) => `-c ${path}`).join(' ');
  throw new SwarmError(
    'failed_precondition',
    `found ${paths.join(', ')}, but the last deploy of ${stack} used ${before}; name the files to deploy with -c. To use the files that were found, pass: ${flags}`,
  );
}

/** Counts the YAML documents that have content. */
function countDocuments(source: string): number {
  return source.split(/^---(?=\s|$)/m).filter((text) => /^[ \t]*[^\s#%]/m.test(text)).length;
}
