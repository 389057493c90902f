import { readFileSync, readdirSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { formatListing, parseStack, type StackSpecs } from '@skep/compose';

/** Directory of the Compose files that the tests parse, compare and deploy. */
export const FOLDER = fileURLToPath(new URL('files', import.meta.url));
export const NAMES = readdirSync(FOLDER).filter((name) => name.endsWith('.yaml'));
export const VARIABLES = { TAG: '1.2' };

export interface ParsedStack {
  readonly stack: StackSpecs | undefined;
  readonly errors: readonly string[];
  /** Files that the source references, keyed by their paths in it. */
  readonly files: Readonly<Record<string, Uint8Array>>;
}

interface ReadOptions {
  /** Stack name. */
  readonly name?: string;
  /** Includes the files that services bind-mount from the directory, as the CLI does. */
  readonly bringsMounted?: boolean;
}

/** Parses a Compose source relative to {@link FOLDER} and loads the files that it references. */
export function readStack(
  text: string,
  { name = 'shop', bringsMounted = false }: ReadOptions = {},
): ParsedStack {
  const files: Record<string, Uint8Array> = {};
  for (;;) {
    const variables = { ...VARIABLES, STACK_FOLDER: FOLDER };
    const result = parseStack({ name, text, variables, files });
    const toLoad = result.missing.filter(
      (path) => files[path] === undefined && (bringsMounted || !path.endsWith('/')),
    );
    toLoad.forEach((path) => {
      const absolutePath = resolve(FOLDER, path);
      files[path] = path.endsWith('/') ? listingOf(absolutePath) : new Uint8Array(readFileSync(absolutePath));
    });
    if (toLoad.length === 0) {
      const errors = result.diagnostics.filter(({ severity }) => severity === 'error');
      return {
        stack: result.ok ? result.stack : undefined,
        errors: errors.map(({ line, message }) => `${String(line)}: ${message}`),
        files,
      };
    }
  }
}

/** Returns the listing of a mounted file or directory. The sample directories have no subdirectories. */
function listingOf(absolutePath: string): Uint8Array {
  const names = statSync(absolutePath).isDirectory() ? readdirSync(absolutePath) : [''];
  return formatListing(names.map((path) => ({ path, size: statSync(resolve(absolutePath, path)).size })));
}

export const textOf = (file: string): string => readFileSync(resolve(FOLDER, file), 'utf8');
