import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';
import { adviceFor, normalizeSpaces } from '@skep/kernel/pasted-yaml';
import { parseDocument } from 'yaml';

import { CdiFile } from './cdi.ts';

/** As the CDI specification requires, generated files in /run take precedence over those in /etc. */
const CDI_DIRECTORIES: readonly string[] = ['/run/cdi', '/etc/cdi'];
const FILE_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Reads the host's CDI specifications.
 * @throws SwarmError `failed_precondition` for an invalid file.
 */
export function readCdiFiles(directories: readonly string[] = CDI_DIRECTORIES): CdiFile[] {
  return directories.flatMap((directory) =>
    namesIn(directory).flatMap((name) => {
      const path = join(directory, name);
      try {
        return statSync(path).size > FILE_BYTES_MAX
          ? []
          : [CdiFile.parse(parseYaml(readFileSync(path, 'utf8')))];
      } catch (cause) {
        throw new SwarmError(
          'failed_precondition',
          `${path} is not a valid CDI specification: ${errorMessage(cause).slice(0, 200)}`,
          { cause },
        );
      }
    }),
  );
}

function parseYaml(source: string): unknown {
  const text = normalizeSpaces(source);
  const document = parseDocument(text);
  const [error] = document.errors;
  if (error !== undefined) {
    throw new Error(
      `line ${String(error.linePos?.[0].line ?? 1)}: ${adviceFor(text, error.pos[0], error.message)}`,
    );
  }
  return document.toJS();
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory)
      .filter((name) => /\.(json|ya?ml)$/.test(name))
      .sort();
  } catch {
    return [];
  }
}
