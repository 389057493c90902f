export interface Manual {
  readonly name: string;
  /** 1 for user commands, 8 for administration commands. */
  readonly section: number;
  readonly version: string;
  /** Precedes the help text. */
  readonly description: string;
  /** The output of --help. */
  readonly help: string;
}

/**
 * Converts help output into a man page. `Title:` starts a section. Two columns are a term and its description, which
 * may continue on indented lines. Everything else is plain text.
 */
export function manualPage({ name, section, version, description, help }: Manual): string {
  const [, about = ''] = /^\w+: (\S.*)$/m.exec(help.replace(/^Usage: .*$/m, '')) ?? [];
  const [, usage = `${name} [options]`] = /^Usage: (.*)$/m.exec(help) ?? [];
  const lines = help
    .split('\n')
    .filter((line) => !line.startsWith('Usage: ') && !line.endsWith(`: ${about}`));
  return [
    `.TH ${name.toUpperCase()} ${String(section)} "" "Skep ${version}"`,
    '.SH NAME',
    `${name} \\- ${escape(about)}`,
    '.SH SYNOPSIS',
    `.B ${escape(usage)}`,
    '.SH DESCRIPTION',
    escape(description),
    ...lines.flatMap(describe),
    '',
  ].join('\n');
}

function describe(line: string): string[] {
  const title = /^([A-Z]\w*(?: \w+)?):$/.exec(line)?.[1];
  if (title !== undefined) {
    return [`.SH ${title.toUpperCase()}`];
  }
  const [, term, meaning] = /^ {2}(\S.*?) {2,}(\S.*)$/.exec(line) ?? [];
  if (term !== undefined && meaning !== undefined) {
    return ['.TP', `.B ${escape(term)}`, escape(meaning)];
  }
  const text = line.trim();
  return [text === '' ? '.PP' : escape(text)];
}

/** Escapes text for roff, so that hyphens can be copied and no line is interpreted as a request. */
function escape(text: string): string {
  return text
    .replaceAll('\\', String.raw`\e`)
    .replaceAll('-', String.raw`\-`)
    .replace(/^[.']/, String.raw`\&$&`);
}
