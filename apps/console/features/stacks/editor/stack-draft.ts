import type { LocalFile } from '../../../edit/files/stack-files.ts';

/** The files are in maps, which JSON skips: a draft is compared as JSON after every keystroke. */
export interface Attachments {
  /** Values from the `.env` files. */
  readonly environment: Readonly<Record<string, string>>;
  /** Dropped or opened files by their local path, newest first. */
  readonly given: ReadonlyMap<string, LocalFile>;
  /** Files that were selected for a path in the Compose file. */
  readonly chosen: ReadonlyMap<string, LocalFile>;
}

export interface StackDraft {
  readonly name: string;
  readonly source: string;
  readonly variables: Readonly<Record<string, string>>;
  /** Message for the revision history. */
  readonly message?: string;
  readonly attachments?: Attachments;
  /** Paths of the files that were attached before a reload. */
  readonly lostFiles?: readonly string[];
}

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

function pathsOf(attachments: Attachments | undefined): readonly string[] {
  return attachments === undefined ? [] : [...attachments.given.keys(), ...attachments.chosen.keys()];
}

/** Returns the draft with these attachments. A file that is attached again is no longer lost. */
export function withAttachments(draft: StackDraft, attachments: Attachments): StackDraft {
  const attached = new Set(pathsOf(attachments).map(baseName));
  const lostFiles = (draft.lostFiles ?? []).filter((path) => !attached.has(baseName(path)));
  return { ...draft, attachments, lostFiles };
}

/** Replaces the attached files with their paths, because any file can contain secrets. */
export function redactStackDraft({ attachments, lostFiles = [], ...draft }: StackDraft): StackDraft {
  const paths = [...new Set([...lostFiles, ...pathsOf(attachments)])];
  return paths.length === 0 ? draft : { ...draft, lostFiles: paths };
}
