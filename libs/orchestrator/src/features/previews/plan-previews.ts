// Decides which previews exist. Each pass compares the store with the latest list of the Git server, so no event can be lost.
import { isDeepEqual } from '@skep/kernel';
import { qualifiedName, type Preview, type PreviewHead, type PreviewSettings } from '@skep/model';
import { projectOf, type NewObject, type PatchFields, type ReadTx, type WriteTx } from '@skep/store';

import { isSeedOutdated } from './preview-seed.ts';
import { byNewest, needsApproval, permittedCommitOf, previewSettingsOf } from './preview-state.ts';

/** Anyone can open pull requests in a public repository. */
const RECORDS_MAX = 200;
/** The name must leave space for the names of services, and for further host names. */
const LABEL_LENGTH_MAX = 28;
/** The changes of one pass fit into a Raft entry. */
const CHANGES_MAX = 50;

export type PreviewChange =
  | { readonly create: NewObject<Preview> }
  | { readonly id: string; readonly fields: PatchFields<Preview> };

export const keyOf = ({ pullRequest, branch }: PreviewHead): string =>
  pullRequest === undefined ? `branch/${branch}` : String(pullRequest.number);

const slugOf = (text: string, length: number): string =>
  text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '')
    .slice(0, length)
    .replace(/-$/, '') || 'x';

/** Returns a name that no other preview, stack or volume has. */
function freeNameOf(tx: ReadTx, source: string, head: PreviewHead, taken: (id: string) => boolean): string {
  const { project = '' } = previewSettingsOf(tx, source) ?? {};
  const suffix = head.pullRequest ? `pr-${String(head.pullRequest.number)}` : slugOf(head.branch, 16);
  const label = `${slugOf(source, LABEL_LENGTH_MAX - suffix.length - 1)}-${suffix}`;
  for (let count = 1; ; count += 1) {
    const id = qualifiedName(project, count === 1 ? label : `${label}-${String(count)}`);
    if (!taken(id) && !isInUse(tx, id)) {
      return id;
    }
  }
}

/** The removal of a preview deletes everything with its name. */
const isInUse = (tx: ReadTx, id: string): boolean =>
  tx.byName('stack', id) !== undefined || tx.list('volume').some(({ name }) => name.startsWith(`${id}_`));

export const removalOf = (
  cause: NonNullable<Preview['removal']>['cause'],
  nowMs: number,
): PatchFields<Preview> => ({
  removal: { cause, sinceMs: nowMs },
});

function followHead(
  preview: Preview,
  head: PreviewHead | undefined,
  nowMs: number,
): PatchFields<Preview> | undefined {
  const { removal } = preview;
  if (removal?.cause === 'closed' || (removal !== undefined && removal.isDone !== true)) {
    return undefined;
  }
  if (head === undefined) {
    return removalOf('closed', nowMs);
  }
  // A Git server can list a pull request without its commit for a moment.
  if (head.commit === '') {
    return undefined;
  }
  if (head.commit === preview.head.commit) {
    return isDeepEqual(head, preview.head) ? undefined : { head };
  }
  // Pushes to a fork, and those of a bot, must not prolong a preview.
  return needsApproval(head) && removal === undefined
    ? { head }
    : { head, activeAtMs: nowMs, removal: undefined, approval: undefined };
}

function endOf(
  tx: ReadTx,
  preview: Preview,
  settings: PreviewSettings,
  nowMs: number,
): PatchFields<Preview> | undefined {
  if (preview.removal !== undefined || preview.isAdmitted !== true) {
    return undefined;
  }
  if (nowMs >= preview.activeAtMs + settings.expireAfterMs) {
    return removalOf('expired', nowMs);
  }
  if (preview.deployed !== undefined && tx.byName('stack', preview.id) === undefined) {
    return removalOf('manual', nowMs);
  }
  return isSeedOutdated(preview, settings) ? removalOf('outdated', nowMs) : undefined;
}

/** What the Git server has reported. A head that is in neither field keeps its preview, because a list can be short. */
export interface KnownHeads {
  readonly heads: readonly PreviewHead[];
  /** The keys of the heads that were seen closed or deleted, or that the settings no longer select. */
  readonly ended: ReadonlySet<string>;
}

interface SourceInput {
  readonly source: string;
  readonly previews: readonly Preview[];
  readonly known: KnownHeads | undefined;
}

function planSource(tx: ReadTx, input: SourceInput, nowMs: number, planned: Set<string>): PreviewChange[] {
  const { source, previews } = input;
  const { heads = [], ended } = input.known ?? {};
  const settings = previewSettingsOf(tx, source);
  const byKey = new Map(heads.map((head) => [keyOf(head), head]));
  const changeOf = (preview: Preview): PatchFields<Preview> | undefined => {
    if (settings?.project !== projectOf(tx, preview.id)) {
      return followHead(preview, undefined, nowMs);
    }
    const key = keyOf(preview.head);
    const isKnown = byKey.has(key) || ended?.has(key) === true;
    const followed = isKnown ? followHead(preview, byKey.get(key), nowMs) : undefined;
    return followed ?? endOf(tx, preview, settings, nowMs);
  };
  const changes = previews.flatMap((preview) => {
    const fields = changeOf(preview);
    return fields === undefined ? [] : { id: preview.id, fields };
  });
  if (settings === undefined || changes.length > 0) {
    return changes;
  }
  const known = new Set(previews.map(({ head }) => keyOf(head)));
  const added = heads.filter((head) => head.commit !== '' && !known.has(keyOf(head)));
  const created = added
    .slice(0, Math.min(CHANGES_MAX, Math.max(0, RECORDS_MAX - previews.length)))
    .map((head) => {
      const id = freeNameOf(
        tx,
        source,
        head,
        (each) => planned.has(each) || tx.get('preview', each) !== undefined,
      );
      planned.add(id);
      return { create: { id, source, head, activeAtMs: nowMs } };
    });
  return created.length > 0 ? created : admissions(tx, previews, settings, nowMs);
}

function admissions(
  tx: ReadTx,
  previews: readonly Preview[],
  settings: PreviewSettings,
  nowMs: number,
): PreviewChange[] {
  const free = settings.maxCount - previews.filter(({ isAdmitted }) => isAdmitted).length;
  return previews
    .filter((each) => each.isAdmitted !== true && each.removal === undefined)
    .filter((each) => permittedCommitOf(each) === each.head.commit)
    .sort(byNewest)
    .slice(0, Math.max(0, free))
    .map(({ id }) => ({
      id,
      // A user has taken the name since. The next record gets another one.
      fields: isInUse(tx, id) ? removalOf('closed', nowMs) : { isAdmitted: true, activeAtMs: nowMs },
    }));
}

/** Returns the next changes to the records. Repeat it until there are none. */
export function planPreviews(
  tx: ReadTx,
  headsBySource: ReadonlyMap<string, KnownHeads | undefined>,
  nowMs: number,
): PreviewChange[] {
  const bySource = Map.groupBy(tx.list('preview'), ({ source }) => source);
  const planned = new Set<string>();
  return [...new Set([...bySource.keys(), ...headsBySource.keys()])]
    .flatMap((source) =>
      planSource(
        tx,
        { source, previews: bySource.get(source) ?? [], known: headsBySource.get(source) },
        nowMs,
        planned,
      ),
    )
    .slice(0, CHANGES_MAX);
}

export function applyPreviewChanges(tx: WriteTx, changes: readonly PreviewChange[]): void {
  for (const change of changes) {
    if ('create' in change) {
      tx.create('preview', change.create);
    } else {
      tx.patch('preview', change.id, change.fields);
    }
  }
}
