import { problemsOf, type Cluster, type Problem } from '@skep/reasons';

interface SyncedStack {
  readonly name: string;
  readonly git?: { readonly error?: SyncError | undefined } | undefined;
}

interface SyncError {
  readonly message: string;
  readonly sinceMs: number;
}

export type AttentionItem =
  | Problem
  | { readonly kind: 'sync'; readonly key: string; readonly family: 'warn'; readonly error: SyncError };

/** Lists the cluster's problems, then the failed Git syncs, whose stacks keep running. */
export function attentionItems(cluster: Cluster, stacks: readonly SyncedStack[]): readonly AttentionItem[] {
  const syncs = stacks
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, git }): AttentionItem[] =>
      git?.error === undefined ? [] : [{ kind: 'sync', key: name, family: 'warn', error: git.error }],
    );
  return [...problemsOf(cluster), ...syncs];
}
