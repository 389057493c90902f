'use client';

import { useMemo, useState } from 'react';

import { toBase64 } from '../../../edit/files/base64.ts';
import {
  FILE_BYTES_MAX,
  isPathReferenced,
  joinLayers,
  assignPickedFiles,
  matchFiles,
  classifyFiles,
  suggestedName,
  textOf,
  type LocalFile,
} from '../../../edit/files/stack-files.ts';

type Values = Readonly<Record<string, string>>;

/** An opened Compose file with its suggested stack name. */
export interface OpenedText {
  readonly source: string;
  readonly name: string | undefined;
}

export interface StackFiles {
  /** Values from the attached `.env` files. */
  readonly environment: Values;
  /** Referenced files, by their path in the Compose file. */
  readonly sent: Readonly<Record<string, LocalFile>>;
  /** Warnings about unset variables in the `.env` files. */
  readonly warnings: readonly string[];
  /** Files that were rejected, with the reasons. */
  readonly rejected: readonly RejectedFile[];
  /** Changes whenever `sent` changes. */
  readonly key: string;
  /** Returns the files in the API's format. */
  readonly toBody: () => Values;
  /** Adds dropped or selected files. Returns the editor's new text if they include a Compose file. */
  readonly open: (files: readonly File[]) => Promise<OpenedText | undefined>;
  readonly attach: (path: string, chosen: readonly File[]) => Promise<void>;
  readonly remove: (path: string) => void;
}

export interface RejectedFile {
  readonly name: string;
  readonly why: 'tooLarge' | 'noText' | 'unreadable';
}

async function read(file: File): Promise<LocalFile | RejectedFile> {
  const { name } = file;
  if (file.size > FILE_BYTES_MAX) {
    return { name, why: 'tooLarge' };
  }
  try {
    return { path: file.webkitRelativePath || name, bytes: new Uint8Array(await file.arrayBuffer()) };
  } catch {
    // A directory, or a deleted file.
    return { name, why: 'unreadable' };
  }
}

const isRejected = (file: LocalFile | RejectedFile): file is RejectedFile => 'why' in file;
const isFile = (file: LocalFile | RejectedFile): file is LocalFile => !isRejected(file);

async function readEnvFiles(files: readonly LocalFile[]): Promise<{ values: Values; warnings: string[] }> {
  if (files.length === 0) {
    return { values: {}, warnings: [] };
  }
  const { describeUnset, parseEnvFile } = await import('@skep/compose/env-file');
  const parsed = files.map((file) => ({
    path: file.path,
    ...parseEnvFile(textOf(file) ?? '', { valueOf: () => undefined }),
  }));
  return {
    values: Object.fromEntries(parsed.flatMap(({ values }) => [...values])),
    warnings: parsed
      .filter(({ unset }) => unset.length > 0)
      .map(({ path, unset }) => describeUnset(path, unset)),
  };
}

/**
 * Holds the files attached to a Compose file. They stay in memory and out of drafts, because they may contain secrets.
 * `requested` has all paths that the manager has reported as missing.
 */
export function useStackFiles(text: string, requested: readonly string[]): StackFiles {
  const [environment, setEnvironment] = useState<Values>({});
  const [given, setGiven] = useState<readonly LocalFile[]>([]);
  const [chosen, setChosen] = useState<Readonly<Record<string, LocalFile>>>({});
  const [rejected, setRejected] = useState<readonly RejectedFile[]>([]);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const [version, setVersion] = useState(0);
  const sent = useMemo(() => {
    const all = Object.entries({ ...Object.fromEntries(matchFiles(requested, given)), ...chosen });
    const texts = [text, ...all.map(([path, file]) => (/\.ya?ml$/i.test(path) ? (textOf(file) ?? '') : ''))];
    return Object.fromEntries(all.filter(([path]) => isPathReferenced(path, texts)));
  }, [requested, given, chosen, text]);

  const open = async (files: readonly File[]) => {
    const results = await Promise.all(files.map(read));
    const { layers, environments, others } = classifyFiles(results.filter(isFile), text);
    const garbled = [...layers, ...environments].filter((file) => textOf(file) === undefined);
    setRejected([
      ...results.filter(isRejected),
      ...garbled.map(({ path }) => ({ name: path, why: 'noText' }) as const),
    ]);
    const { values, warnings: found } = await readEnvFiles(environments);
    setWarnings((old) => (environments.length === 0 ? old : found));
    setEnvironment((old) => ({ ...old, ...values }));
    const added = [...others, ...environments];
    setGiven((old) => [...added, ...old.filter(({ path }) => !added.some((file) => file.path === path))]);
    setVersion((old) => old + 1);
    const readable = layers.filter((file) => !garbled.includes(file));
    const [first] = readable;
    return first === undefined ? undefined : { source: joinLayers(readable), name: suggestedName(first) };
  };
  const attach = async (path: string, files: readonly File[]) => {
    const results = await Promise.all(files.map(read));
    setRejected(results.filter(isRejected));
    setChosen((old) => ({ ...old, ...Object.fromEntries(assignPickedFiles(path, results.filter(isFile))) }));
    setVersion((old) => old + 1);
  };
  const remove = (path: string) => {
    setGiven((old) => old.filter((file) => file !== sent[path]));
    setChosen(({ [path]: _gone, ...rest }) => rest);
    setVersion((old) => old + 1);
  };
  const toBody = () =>
    Object.fromEntries(Object.entries(sent).map(([path, { bytes }]) => [path, toBase64(bytes)]));
  return {
    environment,
    sent,
    rejected,
    warnings,
    toBody,
    open,
    attach,
    remove,
    key: `${String(version)} ${Object.keys(sent).join(' ')}`,
  };
}
