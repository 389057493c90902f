import type { RaftView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

export type Member = RaftView['members'][number];

/** Entries that a manager may lack while others are written all the time. */
const LAG_MAX = 500;
/** More managers make every change slower. */
const MANAGERS_MAX = 7;

export interface Strength {
  readonly managers: number;
  readonly reachable: number;
  readonly lost: number;
  /** How many may fail beside those that are lost. */
  readonly mayFail: number;
  /** How many must come back before anything can be changed. */
  readonly missing: number;
}

export function strengthOf({ members }: Pick<RaftView, 'members'>): Strength {
  const voters = members.filter(({ role }) => role === 'voter');
  const reachable = voters.filter(({ reachability }) => reachability !== 'unreachable').length;
  const majority = Math.floor(voters.length / 2) + 1;
  return {
    managers: voters.length,
    reachable,
    lost: voters.length - reachable,
    mayFail: Math.max(0, reachable - majority),
    missing: Math.max(0, majority - reachable),
  };
}

/** How much of the log a manager lacks; `undefined` where only the leader knows, and it was not asked. */
export function lagOf(member: Member, { commitIndex }: Pick<RaftView, 'commitIndex'>): number | undefined {
  return member.matchIndex === undefined ? undefined : Math.max(0, commitIndex - member.matchIndex);
}

export function memberState(member: Member, raft: Pick<RaftView, 'commitIndex'>): ViewState {
  if (member.reachability === 'unreachable') {
    return { family: 'bad', glyph: 'failed', label: 'manager.unreachable' };
  }
  if ((lagOf(member, raft) ?? 0) > LAG_MAX) {
    return { family: 'go', glyph: 'starting', label: 'manager.catchingUp' };
  }
  return member.reachability === 'unknown'
    ? { family: 'off', glyph: 'unknown', label: 'manager.unknown' }
    : { family: 'ok', glyph: 'running', label: 'manager.reachable' };
}

export type LogFacts = NonNullable<RaftView['log']>;

/** What managers told of the logs on their own disks, by node: each knows of its own alone. */
export function logsOf(views: readonly Pick<RaftView, 'nodeId' | 'log'>[]): ReadonlyMap<string, LogFacts> {
  return new Map(views.flatMap(({ nodeId, log }) => (log === undefined ? [] : [[nodeId, log] as const])));
}

export type Advice = 'leftBehind' | 'diskFull' | 'diskSlow' | 'two' | 'even' | 'many' | 'noneSpare';

/** What should be done about the managers, the gravest first. */
export function adviceOf(raft: RaftView): readonly Advice[] {
  if (raft.isStalled === true) {
    return ['leftBehind'];
  }
  const { managers, reachable, mayFail, missing } = strengthOf(raft);
  const found: readonly (readonly [Advice, boolean])[] = [
    ['diskFull', raft.disk === 'full'],
    ['noneSpare', reachable < managers && mayFail === 0 && missing === 0],
    ['two', managers === 2],
    ['even', managers > 2 && managers % 2 === 0],
    ['many', managers > MANAGERS_MAX],
    ['diskSlow', raft.disk === 'slow'],
  ];
  return found.flatMap(([advice, isDue]) => (isDue ? [advice] : []));
}
