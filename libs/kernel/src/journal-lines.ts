import { isRecord, stringAt, tryParseJson } from './json.ts';

/** Maps log level names and numbers to syslog(3) priorities. */
const PRIORITIES: Readonly<Record<string, number>> = {
  trace: 7,
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  fatal: 2,
  10: 7,
  20: 7,
  30: 6,
  40: 4,
  50: 3,
  60: 2,
};
/** Fields that the journal records itself or that the line's prefix shows. */
const STANDARD_FIELDS = new Set(['level', 'time', 'msg', 'pid', 'host', 'component']);

/** Whether a file, such as standard error, is the systemd journal. `stream` is the value of `$JOURNAL_STREAM`. */
export function isJournal(
  stream: string | undefined,
  file: { readonly dev: number; readonly ino: number },
): boolean {
  return stream === `${String(file.dev)}:${String(file.ino)}`;
}

/**
 * Formats a JSON log line for the journal, with a priority prefix: `<4>worker: message (a=1)`. A stack trace is joined
 * into the line, because the journal would give further lines another priority.
 */
export function journalLine(json: string): string {
  const entry = tryParseJson(json);
  if (!isRecord(entry)) {
    return json;
  }
  const priority = PRIORITIES[String(entry['level'])] ?? 6;
  const component = typeof entry['component'] === 'string' ? `${entry['component']}: ` : '';
  const details = Object.entries(entry)
    .filter(([name]) => !STANDARD_FIELDS.has(name))
    .map(([name, value]) => `${name}=${formatValue(name, value)}`);
  const suffix = details.length === 0 ? '' : ` (${details.join(' ')})`;
  const text = `${component}${typeof entry['msg'] === 'string' ? entry['msg'] : ''}${suffix}`.replace(
    /\s*\n\s*/g,
    ' | ',
  );
  return `<${String(priority)}>${text}\n`;
}

function formatValue(name: string, value: unknown): string {
  if (name === 'err' && isRecord(value)) {
    return stringAt(value, 'stack') ?? stringAt(value, 'message') ?? JSON.stringify(value);
  }
  return typeof value === 'string' && /^[^\s"]+$/.test(value) ? value : JSON.stringify(value);
}
