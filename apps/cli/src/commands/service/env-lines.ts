import { withoutComment } from '@skep/compose';

/** Parses an env file: `KEY=value` lines, `#` comments, an optional `export`, and quotes around values. */
export function readEnvLines(text: string): [string, string][] {
  return text.split(/\r?\n/).flatMap((line): [string, string][] => {
    const split = line.indexOf('=');
    const key = /^(?:export\s+)?([A-Za-z_][A-Za-z0-9_.-]*)$/.exec(line.slice(0, split).trim())?.[1];
    if (split === -1 || key === undefined) {
      return [];
    }
    const value = line.slice(split + 1).trim();
    const quote = value.charAt(0);
    const isQuoted = value.length > 1 && (quote === '"' || quote === "'") && value.endsWith(quote);
    return [[key, isQuoted ? value.slice(1, -1) : withoutComment(value)]];
  });
}
