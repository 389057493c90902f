import { stringAt, tryParseJson } from '@skep/kernel';

const LENGTH_MAX = 500;

/** Lines that Node.js prints around an uncaught error: stack frames, properties and its version. */
const NOISE = /^(\s+at |Node\.js v\d|\s*\^+\s*$|\s*[{}\]]+,?\s*$|\s+\w+: )/;
const ERROR = /^(\w*Error\b|Error: |\w+: cannot |[\w./-]+: .*(denied|not found|No such file))/;

/** Returns the log line that explains why a program exited: its last error, or else its last line. */
export function findExitReason(log: string): string {
  const lines = log
    .trimEnd()
    .split('\n')
    .slice(-60)
    .filter((line) => line.trim() !== '' && !NOISE.test(line));
  const line = lines.findLast((each) => ERROR.test(each)) ?? lines.at(-1);
  return line === undefined ? 'no log output' : (messageOf(line) ?? line).slice(0, LENGTH_MAX);
}

/** Returns the message of a JSON log line. */
function messageOf(line: string): string | undefined {
  const entry = tryParseJson(line);
  const message = stringAt(entry, 'msg');
  const cause = stringAt(entry, 'err') ?? stringAt(entry, 'err', 'message') ?? stringAt(entry, 'reason');
  return message === undefined || cause === undefined ? message : `${message}: ${cause}`;
}
