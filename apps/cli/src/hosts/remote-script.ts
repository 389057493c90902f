import { shellQuote } from '@skep/kernel';

/**
 * Reads a script from stdin and runs it, so that its secrets appear in no command line or sudo log. The loader has no
 * line breaks, exclamation marks or single quotes, so it works in every login shell. `read` consumes only one line at a
 * time, which leaves the data after the script on stdin. Input before the begin marker is a password that sudo did not
 * need.
 */
const LOADER =
  'n=$(printf "\\nx"); n=${n%x}; s=; while IFS= read -r l; do case "$l" in "#skep begin") s= ;; ' +
  '"#skep end") eval "$s"; exit ;; *) s=$s$l$n ;; esac; done; exit 125';

/** How a script becomes root: it already is, through sudo, through sudo with a password, or not at all. */
export type Privilege = 'root' | 'sudo' | 'sudo-password' | 'none';

/** Returns the remote command line for ssh. */
export function remoteCommand(privilege: Privilege): string {
  const shell = `sh -c '${LOADER}'`;
  switch (privilege) {
    case 'root':
    case 'none':
      return shell;
    case 'sudo':
      return `sudo -n ${shell}`;
    case 'sudo-password':
      // -k ignores cached credentials, so sudo always consumes the first line.
      return `sudo -k -S -p "" ${shell}`;
  }
}

/** Returns the start of stdin: the sudo password, the variables and the script. The script's data follows. */
export function scriptInput(
  script: string,
  variables: Readonly<Record<string, string>> = {},
  password?: string,
): string {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${shellQuote(value)}`);
  return [
    ...(password === undefined ? [] : [password]),
    '#skep begin',
    // A regular user's PATH lacks the sbin directories.
    'PATH=$PATH:/usr/sbin:/sbin',
    ...lines,
    script.trim(),
    '#skep end',
    '',
  ].join('\n');
}
