import { COMMANDS } from './commands.ts';
import { fill, type Params, type MessageKey, type Texts } from './texts.ts';

/** A language-independent problem: a reason code, its parameters, and when it started. */
export interface Reason {
  readonly code: string;
  readonly params: Params;
  readonly sinceMs?: number | undefined;
  /** The time for `{expiry}`. */
  readonly expiryMs?: number | undefined;
  /** The underlying cause. */
  readonly cause?: Reason | undefined;
  /** Further facts, which follow the causes in the headline. */
  readonly notes?: readonly Reason[];
}

/** A user's locale: the texts of their language, and a time formatter. */
export interface Reader {
  readonly texts: Texts;
  readonly time: (atMs: number) => string;
}

/** A localized explanation: the problem, when it started, and the next step. */
export interface Why {
  readonly code: string;
  readonly headline: string;
  readonly sinceMs?: number;
  readonly next: string;
  /** A command for the next step, if there is one. */
  readonly command?: string;
}

/** Codes with several messages. The first one whose parameters are all known is used. */
export const VARIANTS: Readonly<Record<string, readonly MessageKey[]>> = {
  'sched.constraint': ['sched.constraintNode', 'sched.constraint'],
  'sched.resources': ['sched.resourcesSystem', 'sched.resources'],
  'sched.port': ['sched.port', 'sched.portUnnamed'],
  'sched.network': ['sched.network', 'sched.networkUnnamed'],
  'sched.after': ['sched.after', 'sched.afterUnnamed'],
  'sched.volumeNodeDown': ['sched.volumeStandby', 'sched.volumeNodeDown'],
  'sched.volumeNodeRemoved': ['sched.volumeStandby', 'sched.volumeNodeRemoved'],
  'start.command': ['start.command', 'start.commandUnnamed'],
  'start.permission': ['start.permission', 'start.permissionUnnamed'],
  'start.runtime': ['start.runtime', 'start.runtimeSilent'],
  'service.preStartFailed': ['service.preStartExited', 'service.preStartFailed'],
  'run.oom': ['run.oom', 'run.oomNode'],
  'run.health': ['run.health', 'run.healthSilent', 'run.healthUnknown'],
  'run.readiness': ['run.readiness', 'run.readinessLate', 'run.readinessSilent', 'run.readinessPending'],
  'run.hook': [
    'run.hook',
    'run.hookSilent',
    'run.hookLate',
    'run.hookLateSilent',
    'run.hookOther',
    'run.hookUnended',
  ],
  'run.crashloop': ['run.retrying', 'run.crashloop'],
  'run.loop': ['run.loop', 'run.loopNoCode'],
  'task.checking': ['task.checkingNamed', 'task.checking'],
  'service.unplaced': ['service.unallocated', 'service.unplaced'],
  'service.paused': ['service.rollbackPausedBy', 'service.pausedBy', 'service.paused'],
  'engine.unknown': ['engine.unknownSaid', 'engine.unknown'],
  'service.optionIgnored': ['service.optionIgnored', 'service.optionInvalid'],
  'host.disconnected': ['host.disconnectedFrom', 'host.disconnected'],
  'node.diskPressure': ['node.diskPressure', 'node.diskPressureInodes'],
  'node.disconnected': ['node.disconnectedUntil', 'node.disconnected'],
  'manager.lost': ['manager.lost', 'manager.lostLast'],
  'cluster.sso': ['cluster.sso', 'cluster.ssoPending'],
  'cluster.heartbeat': ['cluster.heartbeat', 'cluster.heartbeatPending'],
  'cluster.auditForwarding': ['cluster.auditForwarding', 'cluster.auditForwardingPending'],
  'cluster.quorum': ['cluster.quorum', 'cluster.noLeader'],
};

/** Codes whose next step overrides that of their cause. For example, a rollback helps whatever the cause is. */
const OVERRIDES_CAUSE_STEP: ReadonlySet<string> = new Set([
  'service.paused',
  'service.rollingBack',
  'service.rollbackPaused',
  'service.rolledBack',
  'service.runFailed',
  'service.runTimedOut',
  'service.runMissed',
  'service.clockBehind',
  'run.left',
  'run.maxattempts',
]);

const TRANSLATED_PARAMS = ['res', 'why'] as const;

/** Renders a reason and its chain of causes in the reader's language. */
export function explainReason(reason: Reason, reader: Reader): Why {
  const why = explainWithCauses(reason, reader);
  const notes = (reason.notes ?? []).map((note) => explainReason(note, reader).headline);
  return { ...why, headline: [why.headline, ...notes].join(' ') };
}

function explainWithCauses(reason: Reason, reader: Reader): Why {
  const { code, cause } = reason;
  const outer = explainWithoutCause(reason, reader);
  if (cause === undefined) {
    return outer;
  }
  const inner = explainReason(cause, reader);
  const { next, command } = OVERRIDES_CAUSE_STEP.has(code) ? outer : inner;
  return {
    code,
    headline: `${outer.headline} ${inner.headline}`,
    ...(outer.sinceMs === undefined ? {} : { sinceMs: outer.sinceMs }),
    next,
    ...(command === undefined ? {} : { command }),
  };
}

function explainWithoutCause(
  { code, params: reported, sinceMs, expiryMs }: Reason,
  { texts, time }: Reader,
): Why {
  const terms: Readonly<Record<string, string>> = texts.terms;
  const params: Record<string, string | undefined> = {
    ...reported,
    ...(sinceMs === undefined ? {} : { since: time(sinceMs) }),
    ...(expiryMs === undefined ? {} : { expiry: time(expiryMs) }),
  };
  for (const name of TRANSLATED_PARAMS) {
    const value = params[name];
    params[name] = value === undefined ? undefined : (terms[value] ?? value);
  }
  const [key, headline] = messageOf(code, params, texts);
  const steps: Readonly<Record<string, string>> = texts.next;
  const step = steps[key] ?? steps[code] ?? texts.next['engine.unknown'];
  const command = commandOf(key, code, params);
  return {
    code,
    headline,
    ...(sinceMs === undefined ? {} : { sinceMs }),
    next: fill(step, params) ?? step,
    ...(command === undefined ? {} : { command }),
  };
}

/** Falls back to the raw error for an unknown code, such as one from a newer manager or node. */
function messageOf(code: string, params: Params, { problems }: Texts): readonly [key: string, text: string] {
  const messages: Readonly<Record<string, string>> = problems;
  const last = VARIANTS['engine.unknown'] ?? [];
  for (const key of [...(VARIANTS[code] ?? [code]), ...last]) {
    const template = messages[key];
    const text = template === undefined ? undefined : fill(template, params);
    if (text !== undefined) {
      return [key, text];
    }
  }
  return ['engine.unknown', problems['engine.unknown']];
}

function commandOf(key: string, code: string, params: Params): string | undefined {
  for (const command of COMMANDS[key] ?? COMMANDS[code] ?? []) {
    const text = fill(command, params);
    if (text !== undefined) {
      return text;
    }
  }
  return undefined;
}

/** Returns the meaning of a well-known exit code. */
export function exitMeaning(code: number, { exitCodes }: Texts): string | undefined {
  return (exitCodes as Readonly<Record<number, string | undefined>>)[code];
}

/** Returns the code of a reason with the parameters that are known. */
export function evidenceOf({ code, params }: Reason): { code: string; params: Record<string, string> } {
  const known = Object.entries(params).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return { code, params: Object.fromEntries(known) };
}
