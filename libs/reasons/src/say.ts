import { COMMANDS } from './commands.ts';
import { fill, type Params, type SentenceKey, type Texts } from './texts.ts';

/** What is wrong, without words: a reason code with its parameters, and since when. */
export interface Finding {
  readonly code: string;
  readonly params: Params;
  readonly sinceMs?: number | undefined;
  /** What lies behind it, which tells more. */
  readonly cause?: Finding | undefined;
}

/** The language of a reader, and how they are told a time. */
export interface Reader {
  readonly texts: Texts;
  readonly time: (atMs: number) => string;
}

/** What is wrong, since when, and what to do about it, in the reader's language. */
export interface Why {
  readonly code: string;
  readonly headline: string;
  readonly sinceMs?: number;
  readonly next: string;
  /** The command that does the next step, where there is one. */
  readonly command?: string;
}

/** Codes with more than one sentence: the first whose parameters are all known is said. */
export const VARIANTS: Readonly<Record<string, readonly SentenceKey[]>> = {
  'sched.constraint': ['sched.constraintNode', 'sched.constraint'],
  'sched.port': ['sched.port', 'sched.portUnnamed'],
  'sched.network': ['sched.network', 'sched.networkUnnamed'],
  'sched.after': ['sched.after', 'sched.afterUnnamed'],
  'start.command': ['start.command', 'start.commandUnnamed'],
  'start.permission': ['start.permission', 'start.permissionUnnamed'],
  'start.runtime': ['start.runtime', 'start.runtimeSilent'],
  'run.oom': ['run.oom', 'run.oomNode'],
  'run.health': ['run.health', 'run.healthSilent', 'run.healthUnknown'],
  'run.hook': [
    'run.hook',
    'run.hookSilent',
    'run.hookLate',
    'run.hookLateSilent',
    'run.hookOther',
    'run.hookUnended',
  ],
  'run.loop': ['run.loop', 'run.loopNoCode'],
  'task.checking': ['task.checkingNamed', 'task.checking'],
  'service.paused': ['service.pausedBy', 'service.paused'],
  'engine.unknown': ['engine.unknownSaid', 'engine.unknown'],
  'node.diskPressure': ['node.diskPressure', 'node.diskPressureInodes'],
  'manager.lost': ['manager.lost', 'manager.lostLast'],
  'cluster.quorum': ['cluster.quorum', 'cluster.quorumUncounted'],
};

/** States whose own next step comes before that of their cause: going back helps whatever was wrong. */
const OWN_STEP: ReadonlySet<string> = new Set([
  'service.paused',
  'service.rollingBack',
  'service.rollbackPaused',
  'service.rolledBack',
  'run.left',
  'run.maxattempts',
]);

/** Parameters whose values are words, not names. */
const WORDS = ['res', 'why'] as const;

export function say(finding: Finding, reader: Reader): Why {
  const { code, cause } = finding;
  const own = sayOne(finding, reader);
  if (cause === undefined) {
    return own;
  }
  const behind = say(cause, reader);
  const { next, command } = OWN_STEP.has(code) ? own : behind;
  return {
    code,
    headline: `${own.headline} ${behind.headline}`,
    ...(own.sinceMs === undefined ? {} : { sinceMs: own.sinceMs }),
    next,
    ...(command === undefined ? {} : { command }),
  };
}

function sayOne({ code, params: given, sinceMs }: Finding, { texts, time }: Reader): Why {
  const words: Readonly<Record<string, string>> = texts.words;
  const params: Record<string, string | undefined> = {
    ...given,
    ...(sinceMs === undefined ? {} : { since: time(sinceMs) }),
  };
  for (const name of WORDS) {
    const value = params[name];
    params[name] = value === undefined ? undefined : (words[value] ?? value);
  }
  const [key, headline] = sentenceOf(code, params, texts);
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

/** A code of a newer manager or node has no sentence here: then the engine's own words are left. */
function sentenceOf(code: string, params: Params, { says }: Texts): readonly [key: string, text: string] {
  const known: Readonly<Record<string, string>> = says;
  const last = VARIANTS['engine.unknown'] ?? [];
  for (const key of [...(VARIANTS[code] ?? [code]), ...last]) {
    const sentence = known[key];
    const text = sentence === undefined ? undefined : fill(sentence, params);
    if (text !== undefined) {
      return [key, text];
    }
  }
  return ['engine.unknown', says['engine.unknown']];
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

/** What an exit code means, where it means something. */
export function exitMeaning(code: number, { exitCodes }: Texts): string | undefined {
  return (exitCodes as Readonly<Record<number, string | undefined>>)[code];
}
