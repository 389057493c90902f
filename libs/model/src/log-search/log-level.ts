/** Error, warning, information, debug. */
export const LOG_LEVELS = ['E', 'W', 'I', 'D'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** Only the start of a line is searched, because later text belongs to the message. */
const HEAD_CHARS = 600;
const WORD_CHARS = 100;

const LEVELS: Readonly<Record<string, LogLevel>> = {
  emerg: 'E',
  emergency: 'E',
  alert: 'E',
  crit: 'E',
  critical: 'E',
  fatal: 'E',
  panic: 'E',
  severe: 'E',
  error: 'E',
  err: 'E',
  warning: 'W',
  warn: 'W',
  notice: 'I',
  info: 'I',
  information: 'I',
  log: 'I',
  debug: 'D',
  fine: 'D',
  trace: 'D',
  verbose: 'D',
};
const ANY_LEVEL = Object.keys(LEVELS).join('|');

// oxlint-disable-next-line no-control-regex -- color codes start with a control character
const COLOR_CODES = /\u001b\[[\d;]*m/g;
const JSON_LEVEL = /"(?:log\.)?(?:level|severity|lvl|levelname|loglevel)"\s*:\s*(?:"([a-z]+)"|(\d{1,2}))/i;
const PAIR_LEVEL = /(?:^|\s)(?:level|lvl|severity)=["']?([a-z]+)/i;
const SYSLOG = /^<(\d{1,3})>/;
const KLOG = /^([EWIF])\d{4} \d\d:\d\d:\d\d/;
/** Match `[error]`, `<warn>` and `ERROR`. Lowercase counts only in brackets or at the start of the line. */
const BRACKETED = new RegExp(`[[<(](${ANY_LEVEL})[\\]>)]`, 'i');
const LEADING = new RegExp(`^(${ANY_LEVEL})(?=[:!\\s]*(?:[:!]|\\[))`, 'i');
const UPPERCASE = new RegExp(`(?:^|[\\s|:\\]])(${ANY_LEVEL.toUpperCase()})(?=[\\s|:\\][]|$)`);
const CRASH =
  /^(?:Traceback \(most recent call last\)|(?:Uncaught )?\w*(?:Error|Exception)\b: |Exception in thread )/;

export function withoutColors(text: string): string {
  return text.includes('\u001b') ? text.replaceAll(COLOR_CODES, '') : text;
}

function fromKeyword(word: string | undefined): LogLevel | null {
  return word === undefined ? null : (LEVELS[word.toLowerCase()] ?? null);
}

/** Maps a syslog severity, 0 to 7. */
function fromSeverity(severity: number): LogLevel {
  return severity <= 3 ? 'E' : severity === 4 ? 'W' : severity === 7 ? 'D' : 'I';
}

/** Maps a pino or bunyan level, from 10 (trace) to 60 (fatal). Values below 10 are syslog severities. */
function fromNumber(level: number): LogLevel {
  if (level < 10) {
    return fromSeverity(level);
  }
  return level >= 50 ? 'E' : level >= 40 ? 'W' : level >= 30 ? 'I' : 'D';
}

/** Detects the level of a log line in the common formats. Returns null if it has none. */
export function logLevelOf(line: string): LogLevel | null {
  const head = withoutColors(line.slice(0, HEAD_CHARS)).trimStart();
  if (head.startsWith('{')) {
    const [, word, number] = JSON_LEVEL.exec(head) ?? [];
    return number === undefined ? fromKeyword(word) : fromNumber(Number(number));
  }
  const priority = SYSLOG.exec(head)?.[1];
  if (priority !== undefined) {
    return fromSeverity(Number(priority) % 8);
  }
  const letter = KLOG.exec(head)?.[1];
  if (letter !== undefined) {
    return letter === 'F' ? 'E' : (letter as LogLevel);
  }
  const start = head.slice(0, WORD_CHARS);
  const word =
    PAIR_LEVEL.exec(head)?.[1] ??
    (BRACKETED.exec(start) ?? LEADING.exec(start) ?? UPPERCASE.exec(start))?.[1];
  return fromKeyword(word) ?? (CRASH.test(head) ? 'E' : null);
}

/** Whether a line continues the previous one, as in a stack trace. */
export function isContinuation(line: string): boolean {
  return /^(?:\s+\S|Caused by: )/.test(line);
}

/** Whether a line takes the level of the previous one, so that a stack trace stays with its error. */
export function inheritsLevel(line: string): boolean {
  return isContinuation(line) && logLevelOf(line) === null;
}

/** Returns the level of a line that follows a line of the level `previous`. */
export function logLevelAfter(previous: LogLevel | null, line: string): LogLevel | null {
  return logLevelOf(line) ?? (isContinuation(line) ? previous : null);
}
