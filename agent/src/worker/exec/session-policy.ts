/** Limits for resumable exec sessions on one node, in total and per user. */
export const EXEC_SESSIONS_MAX = 200;
export const EXEC_SESSIONS_PER_USER_MAX = 20;

/** The target that a session was requested for: a task or a container. */
export type ExecTarget =
  | { readonly taskId: string; readonly container?: never }
  | { readonly container: string; readonly taskId?: never };

export interface ExecSessionInfo {
  readonly id: string;
  readonly target: ExecTarget;
  readonly owner: string;
  /** Sequence number of the detach. Undefined while a client is attached. */
  readonly detachOrder: number | undefined;
}

/** Whether a new session is admitted, admitted after evicting the session `ends`, or rejected. */
export type Admission =
  | { readonly type: 'free' }
  | { readonly type: 'after'; readonly ends: string }
  | { readonly type: 'full'; readonly reason: string };

/**
 * Applies the limits to a new session. At a limit, evicts the session that was detached first, but never an attached
 * one.
 */
export function admitSession(sessions: readonly ExecSessionInfo[], owner: string): Admission {
  const owned = sessions.filter((session) => session.owner === owner);
  const isAtUserLimit = owned.length >= EXEC_SESSIONS_PER_USER_MAX;
  if (!isAtUserLimit && sessions.length < EXEC_SESSIONS_MAX) {
    return { type: 'free' };
  }
  const [oldest] = (isAtUserLimit ? owned : sessions)
    .filter(({ detachOrder }) => detachOrder !== undefined)
    .sort((a, b) => (a.detachOrder ?? 0) - (b.detachOrder ?? 0));
  if (oldest !== undefined) {
    return { type: 'after', ends: oldest.id };
  }
  const reason = isAtUserLimit
    ? `you have ${String(owned.length)} shells open on this node; close some first`
    : `${String(sessions.length)} shells are open on this node; try again later`;
  return { type: 'full', reason };
}

/**
 * Only the owner may resume a session, and only through the same target: exec in tasks and exec in containers are
 * separate permissions.
 */
export function mayAttach(
  session: Pick<ExecSessionInfo, 'owner' | 'target'>,
  { owner, target }: Pick<ExecSessionInfo, 'owner' | 'target'>,
): boolean {
  return (
    session.owner === owner &&
    session.target.taskId === target.taskId &&
    session.target.container === target.container
  );
}
