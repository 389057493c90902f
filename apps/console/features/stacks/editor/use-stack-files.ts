'use client';

import { useEffect, useMemo, useRef, useState } from 'react';

import { LimitError } from '@skep/kernel/budget';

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
import { withAttachments, type Attachments, type StackDraft } from './stack-draft.ts';

type Values = Readonly<Record<string, string>>;

export interface StackFiles {
  /** Values from the attached `.env` files. */
  readonly environment: Values;
  /** Referenced files, by their path in the Compose file. */
  readonly sent: Readonly<Record<string, LocalFile>>;
  /** Warnings about unset variables in the `.env` files. */
  readonly warnings: readonly string[];
  /** Files that were rejected, with the reasons. */
  readonly rejected: readonly RejectedFile[];
  /** Paths of the files that a reload has detached. */
  readonly lost: readonly string[];
  readonly dismissLost: () => void;
  /** Changes whenever `sent` changes. */
  readonly key: string;
  /** Returns the files in the API's format. */
  readonly toBody: () => Values;
  /** Adds dropped or selected files. A Compose file among them replaces the editor's text. */
  readonly open: (files: readonly File[]) => Promise<void>;
  readonly attach: (path: string, chosen: readonly File[]) => Promise<void>;
  readonly remove: (path: string) => void;
}

export interface RejectedFile {
  readonly name: string;
  readonly why: 'tooLarge' | 'noText' | 'unreadable' | 'overLimit';
  /** The exceeded limit, with its line. */
  readonly detail?: string;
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

async function readEnvFiles(
  files: readonly LocalFile[],
): Promise<{ values: Values; warnings: string[]; overLimit: RejectedFile[] }> {
  const result = { values: {}, warnings: [] as string[], overLimit: [] as RejectedFile[] };
  if (files.length === 0) {
    return result;
  }
  const { describeUnset, parseEnvFile } = await import('@skep/compose/env-file');
  for (const file of files) {
    try {
      const { values, unset } = parseEnvFile(textOf(file) ?? '', {
        file: file.path,
        valueOf: () => undefined,
      });
      result.values = { ...result.values, ...Object.fromEntries(values) };
      if (unset.length > 0) {
        result.warnings.push(describeUnset(file.path, unset));
      }
    } catch (error: unknown) {
      if (!(error instanceof LimitError)) {
        throw error;
      }
      result.overLimit.push({ name: file.path, why: 'overLimit', detail: error.message });
    }
  }
  return result;
}

const NO_ATTACHMENTS: Attachments = { environment: {}, given: new Map(), chosen: new Map() };

/** Manages the files that are attached to a draft. `requested` has all paths that the manager has reported as missing. */
export function useStackFiles(
  draft: StackDraft,
  onChange: (draft: StackDraft) => void,
  requested: readonly string[],
): StackFiles {
  const { source: text, attachments: { environment, given, chosen } = NO_ATTACHMENTS } = draft;
  const [rejected, setRejected] = useState<readonly RejectedFile[]>([]);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const [version, setVersion] = useState(0);
  const sent = useMemo(() => {
    const all = [...new Map([...matchFiles(requested, [...given.values()]), ...chosen])];
    const texts = [text, ...all.map(([path, file]) => (/\.ya?ml$/i.test(path) ? (textOf(file) ?? '') : ''))];
    return Object.fromEntries(all.filter(([path]) => isPathReferenced(path, texts)));
  }, [requested, given, chosen, text]);
  // The user can edit the draft while files are being read.
  const latest = useRef({ draft, onChange });
  useEffect(() => {
    latest.current = { draft, onChange };
  });
  const update = (change: (old: Attachments) => Partial<Attachments>, base = latest.current.draft) => {
    const old = base.attachments ?? NO_ATTACHMENTS;
    latest.current.onChange(withAttachments(base, { ...old, ...change(old) }));
    setVersion((count) => count + 1);
  };

  const open = async (files: readonly File[]) => {
    if (files.length === 0) {
      return;
    }
    const results = await Promise.all(files.map(read));
    const { layers, environments, others } = classifyFiles(results.filter(isFile), text);
    const garbled = [...layers, ...environments].filter((file) => textOf(file) === undefined);
    const { values, warnings: found, overLimit } = await readEnvFiles(environments);
    setRejected([
      ...overLimit,
      ...results.filter(isRejected),
      ...garbled.map(({ path }) => ({ name: path, why: 'noText' }) as const),
    ]);
    setWarnings((old) => (environments.length === 0 ? old : found));
    const added = new Map([...others, ...environments].map((file) => [file.path, file]));
    const readable = layers.filter((file) => !garbled.includes(file));
    update(
      (old) => ({
        environment: { ...old.environment, ...values },
        given: new Map([...added, ...[...old.given].filter(([path]) => !added.has(path))]),
      }),
      withComposeFiles(latest.current.draft, readable),
    );
  };
  const attach = async (path: string, files: readonly File[]) => {
    const results = await Promise.all(files.map(read));
    setRejected(results.filter(isRejected));
    update((old) => ({
      chosen: new Map([...old.chosen, ...assignPickedFiles(path, results.filter(isFile))]),
    }));
  };
  const remove = (path: string) => {
    update((old) => ({
      given: new Map([...old.given].filter(([, file]) => file !== sent[path])),
      chosen: new Map([...old.chosen].filter(([each]) => each !== path)),
    }));
  };
  const toBody = () =>
    Object.fromEntries(Object.entries(sent).map(([path, { bytes }]) => [path, toBase64(bytes)]));
  return {
    environment,
    sent,
    rejected,
    warnings,
    lost: draft.lostFiles ?? [],
    toBody,
    open,
    attach,
    remove,
    dismissLost: () => onChange({ ...draft, lostFiles: [] }),
    key: `${String(version)} ${Object.keys(sent).join(' ')}`,
  };
}

/** Replaces the draft's text with the opened Compose files, if any. An unnamed stack gets a name from the first one. */
function withComposeFiles(draft: StackDraft, layers: readonly LocalFile[]): StackDraft {
  const [first] = layers;
  if (first === undefined) {
    return draft;
  }
  const name = draft.name === '' ? (suggestedName(first) ?? '') : draft.name;
  return { ...draft, name, source: joinLayers(layers) };
}
