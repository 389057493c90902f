export interface Manual {
  readonly name: string;
  /** 1 for everybody's commands, 8 for the administrator's. */
  readonly section: number;
  readonly version: string;
  /** Stands before what the help says. */
  readonly description: string;
  /** What the program prints for --help. */
  readonly help: string;
}

/**
 * A page for man(1), made of a program's help: `Title:` begins a section, two columns are a term and its meaning, which
 * goes on in lines that begin further right, and everything else is text.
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

/** As it stands: a hyphen that can be copied, and no line that is taken for a command. */
function escape(text: string): string {
  return text
    .replaceAll('\\', String.raw`\e`)
    .replaceAll('-', String.raw`\-`)
    .replace(/^[.']/, String.raw`\&$&`);
}
