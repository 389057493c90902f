import { shellQuote } from '@skep/kernel';

/**
 * How a script gets to a host: by standard input, before its data, so that nothing of it, secrets included, stands in a
 * command line or in the log of sudo. This reads it there. It is the same in every login shell: no line breaks, no
 * exclamation marks, no single quotes. `read` takes no more than its line, so the data are left to the script.
 * What came before the beginning is a password that sudo did not need.
 */
const LOADER =
  'n=$(printf "\\nx"); n=${n%x}; s=; while IFS= read -r l; do case "$l" in "#skep begin") s= ;; ' +
  '"#skep end") eval "$s"; exit ;; *) s=$s$l$n ;; esac; done; exit 125';

/** How a script becomes root: it is already, without a password, or with one. */
export type Privilege = 'root' | 'sudo' | 'sudo-password' | 'none';

/** The command line for ssh. */
export function remoteCommand(privilege: Privilege): string {
  const shell = `sh -c '${LOADER}'`;
  switch (privilege) {
    case 'root':
    case 'none':
      return shell;
    case 'sudo':
      return `sudo -n ${shell}`;
    case 'sudo-password':
      // -k: it asks whether or not it asked lately, and so takes the first line in every case.
      return `sudo -k -S -p "" ${shell}`;
  }
}

/** What standard input begins with: the password for sudo, the variables and the script. Its data follow. */
export function scriptInput(
  script: string,
  variables: Readonly<Record<string, string>> = {},
  password?: string,
): string {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${shellQuote(value)}`);
  return [
    ...(password === undefined ? [] : [password]),
    '#skep begin',
    // Where the programs of root are, which other users do without.
    'PATH=$PATH:/usr/sbin:/sbin',
    ...lines,
    script.trim(),
    '#skep end',
    '',
  ].join('\n');
}
