import { chmodSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

import { SwarmError, isRecord, stringAt, tryParseJson } from '@skep/kernel';

export interface Context {
  readonly host: string;
  readonly token?: string;
  readonly caPem?: string;
  readonly description?: string;
  readonly project?: string | undefined;
}

export interface ContextFile {
  readonly current: string;
  readonly contexts: Readonly<Record<string, Context>>;
  /** The project of the built-in context. */
  readonly localProject?: string | undefined;
}

/** The built-in context, which uses the local socket. */
export const DEFAULT_CONTEXT = 'default';

function contextPath(): string {
  const base = process.env['XDG_CONFIG_HOME'] ?? join(homedir(), '.config');
  return join(base, 'skep', 'contexts.json');
}

/** @throws SwarmError `data_loss` if the file is corrupt. */
export function readContexts(): ContextFile {
  const path = contextPath();
  if (!existsSync(path)) {
    return { current: DEFAULT_CONTEXT, contexts: {} };
  }
  const file = tryParseJson(readFileSync(path, 'utf8'));
  if (!isContextFile(file)) {
    const problem =
      file === undefined ? 'is not valid JSON' : 'needs "current", and "contexts" with a "host" each';
    throw new SwarmError('data_loss', `${path} ${problem}; fix or remove the file`);
  }
  return file;
}

function isContextFile(file: unknown): file is ContextFile {
  return (
    isRecord(file) &&
    typeof file['current'] === 'string' &&
    isRecord(file['contexts']) &&
    Object.values(file['contexts']).every((context) => stringAt(context, 'host') !== undefined)
  );
}

/** Writes the contexts atomically. The file holds tokens, so only its owner can read it. */
export function writeContexts(file: ContextFile): void {
  const path = contextPath();
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(`${path}.new`, `${JSON.stringify(file, null, 2)}\n`, { mode: 0o600 });
  chmodSync(`${path}.new`, 0o600);
  renameSync(`${path}.new`, path);
}

/** @throws SwarmError `not_found`. */
export function removeContext(name: string): void {
  const file = readContexts();
  const { [name]: removed, ...contexts } = file.contexts;
  if (removed === undefined) {
    throw new SwarmError('not_found', `context "${name}" does not exist`);
  }
  writeContexts({ ...file, current: file.current === name ? DEFAULT_CONTEXT : file.current, contexts });
}
