import { shellQuote } from '@skep/kernel';

/** The supported shell syntaxes. */
export const SHELLS = ['sh', 'fish', 'powershell', 'cmd'] as const;
export type Shell = (typeof SHELLS)[number];

/** Detects the user's shell from `$SHELL`. */
export function detectShell(os: NodeJS.Platform, shell: string | undefined): Shell {
  if (shell === undefined) {
    return os === 'win32' ? 'powershell' : 'sh';
  }
  return shell.endsWith('fish') ? 'fish' : 'sh';
}

const SET: Readonly<Record<Shell, (name: string, value: string) => string>> = {
  sh: (name, value) => `export ${name}=${shellQuote(value)}`,
  fish: (name, value) => `set -gx ${name} '${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}';`,
  powershell: (name, value) => `$Env:${name} = '${value.replaceAll("'", "''")}'`,
  cmd: (name, value) => `SET ${name}=${value}`,
};
const UNSET: Readonly<Record<Shell, (name: string) => string>> = {
  sh: (name) => `unset ${name}`,
  fish: (name) => `set -e ${name};`,
  powershell: (name) => `Remove-Item Env:\\${name}`,
  cmd: (name) => `SET ${name}=`,
};
const USE: Readonly<Record<Shell, (command: string) => string>> = {
  sh: (command) => `# Run: eval "$(${command})"`,
  fish: (command) => `# Run: ${command} | source`,
  powershell: (command) => `# Run: & ${command} | Invoke-Expression`,
  cmd: (command) => `REM Run: @FOR /f "tokens=*" %i IN ('${command}') DO @%i`,
};

/** Renders the commands that set variables, or unset those without a value. `command` appears in the usage hint. */
export function environmentLines(
  shell: Shell,
  variables: Readonly<Record<string, string | undefined>>,
  command: string,
): string {
  const lines = Object.entries(variables).map(([name, value]) =>
    value === undefined ? UNSET[shell](name) : SET[shell](name, value),
  );
  return [...lines, USE[shell](command)].join('\n');
}
