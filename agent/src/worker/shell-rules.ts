/** Limits for resumable exec sessions on one node, in total and per user. */
export const SHELLS_MAX = 200;
export const SHELLS_PER_PERSON_MAX = 20;

/** The target that a session was requested for: a task or a container. */
export type ShellPlacement =
  | { readonly taskId: string; readonly container?: never }
  | { readonly container: string; readonly taskId?: never };

export interface ShellFacts {
  readonly id: string;
  readonly placement: ShellPlacement;
  readonly owner: string;
  /** Sequence number of the detach. Undefined while a client is attached. */
  readonly leftAs: number | undefined;
}

/** Whether a new session is admitted, admitted after evicting the session `ends`, or rejected. */
export type RoomForShell =
  | { readonly type: 'free' }
  | { readonly type: 'after'; readonly ends: string }
  | { readonly type: 'full'; readonly reason: string };

/**
 * Applies the limits to a new session. At a limit, evicts the session that was detached first, but never an attached
 * one.
 */
export function roomForShell(shells: readonly ShellFacts[], owner: string): RoomForShell {
  const own = shells.filter((shell) => shell.owner === owner);
  const isOwnLimit = own.length >= SHELLS_PER_PERSON_MAX;
  if (!isOwnLimit && shells.length < SHELLS_MAX) {
    return { type: 'free' };
  }
  const [oldest] = (isOwnLimit ? own : shells)
    .filter(({ leftAs }) => leftAs !== undefined)
    .sort((a, b) => (a.leftAs ?? 0) - (b.leftAs ?? 0));
  if (oldest !== undefined) {
    return { type: 'after', ends: oldest.id };
  }
  const reason = isOwnLimit
    ? `you have ${String(own.length)} shells open on this node; close some first`
    : `${String(shells.length)} shells are open on this node; try again later`;
  return { type: 'full', reason };
}

/**
 * Only the owner may resume a session, and only through the same target: exec in tasks and exec in containers are
 * separate permissions.
 */
export function mayAttach(
  shell: Pick<ShellFacts, 'owner' | 'placement'>,
  { owner, placement }: Pick<ShellFacts, 'owner' | 'placement'>,
): boolean {
  return (
    shell.owner === owner &&
    shell.placement.taskId === placement.taskId &&
    shell.placement.container === placement.container
  );
}
