import type { Client, FindingView } from '@skep/contract';
import { errorMessage } from '@skep/kernel';

import { ignoreDenied } from '../connection/errors.ts';
import { isFailure, namedHeadline, readFindings } from '../connection/findings.ts';
import { noteWarnings, printList, type Listing, type ListOptions } from '../terminal/output.ts';

/** Only the leader has the findings, and a list must not wait for an election. */
const TIMEOUT_MS = 3000;
const NOTE_CHARS_MAX = 300;

type Kind = 'service' | 'stack' | 'node' | 'domain';

interface NotedListing<T> extends Listing<T> {
  readonly kind: Kind;
  /** The ID of a node, or the name of any other object. */
  readonly key: (item: T) => string;
  /** The note of a row without a finding. */
  readonly defaultNote?: (item: T) => string | undefined;
}

/** Prints a list with the worst finding of each row. The NOTE column appears only if a row has a note. */
export async function printListWithNotes<T>(
  client: Client,
  listing: NotedListing<T>,
  options: ListOptions,
): Promise<void> {
  const { items, header, row, fields, kind, key, defaultNote } = listing;
  const { format = 'table', quiet = false } = options;
  const isShown = !quiet && items.length > 0 && (format === 'table' || /\.note|json \./i.test(format));
  const notes = notesOf(isShown ? await findingsOrNone(client) : [], kind);
  const noteOf = (item: T): string => notes.get(key(item)) ?? defaultNote?.(item) ?? '';
  const column = { header: [...header, 'NOTE'], row: (item: T) => [...row(item), truncate(noteOf(item))] };
  printList(
    {
      ...listing,
      ...(items.some((item) => noteOf(item) !== '') ? column : {}),
      fields: (item) => ({ ...fields?.(item), Note: noteOf(item) }),
    },
    options,
  );
}

async function findingsOrNone(client: Client): Promise<readonly FindingView[]> {
  try {
    return (await readFindings(client, {}, AbortSignal.timeout(TIMEOUT_MS)).catch(ignoreDenied))?.items ?? [];
  } catch (error) {
    noteWarnings([`health is unknown: ${errorMessage(error)}`]);
    return [];
  }
}

function notesOf(findings: readonly FindingView[], kind: Kind): Map<string | undefined, string> {
  const notes = new Map<string | undefined, string>();
  // The most severe finding is written last.
  for (const finding of findings.filter(({ severity }) => severity !== 'info').toReversed()) {
    const text = finding.subject.kind === kind ? finding.headline : namedHeadline(finding);
    // Otherwise one unprobed node would put the same note on every service.
    for (const subject of [finding.subject, ...(isFailure(finding) ? finding.affects : [])]) {
      if (kind === 'stack') {
        notes.set(subject.stack, text);
      } else if (subject.kind === kind) {
        notes.set(kind === 'node' ? subject.id : subject.name, text);
      }
    }
  }
  return notes;
}

function truncate(text: string): string {
  return text.length > NOTE_CHARS_MAX ? `${text.slice(0, NOTE_CHARS_MAX)}…` : text;
}
