import { defined, SwarmError } from '@skep/kernel';

/** An SSH destination. Missing fields come from the user's SSH configuration. */
export interface SshAddress {
  readonly user?: string;
  readonly host: string;
  readonly port?: number;
}

const SCHEME = 'ssh://';

/** Whether an argument is an SSH address rather than a node name. */
export function isSshAddress(text: string): boolean {
  return text.startsWith(SCHEME);
}

/**
 * Parses `ssh://[user@]host[:port]`. The host may be an alias from the SSH configuration.
 * @throws SwarmError `invalid_argument` with the reason.
 */
export function parseSshAddress(text: string): SshAddress {
  const throwInvalid = (reason: string): never => {
    throw new SwarmError(
      'invalid_argument',
      `invalid SSH address "${text}": ${reason}; use ssh://user@host or ssh://user@host:port`,
    );
  };
  const parts = /^ssh:\/\/(?:([^@/]*)@)?(\[[\da-f:.%\w]+\]|[^:/[\]@]*)(?::([^/]*))?\/?$/i.exec(text);
  if (parts === null) {
    return throwInvalid(
      isSshAddress(text) ? 'unexpected text after the host' : 'the ssh:// prefix is missing',
    );
  }
  const [, user, bracketed = '', port] = parts;
  const host = bracketed.replace(/^\[|\]$/g, '');
  if (user?.includes(':') === true) {
    return throwInvalid('a password is not allowed in the address (ssh prompts for it, or uses a key)');
  }
  // ssh would read a leading dash as a flag.
  if (!/^[\w][\w.:%-]*$/.test(host)) {
    return throwInvalid(host === '' ? 'the host is missing' : `invalid host "${host}"`);
  }
  if (user !== undefined && !/^[\w][\w.@\\-]*$/.test(user)) {
    return throwInvalid(`invalid user "${user}"`);
  }
  if (port !== undefined && !(/^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535)) {
    return throwInvalid(`invalid port "${port}"`);
  }
  return defined({ host, user, port: port === undefined ? undefined : Number(port) });
}

export function renderSshAddress({ user, host, port }: SshAddress): string {
  const shown = host.includes(':') ? `[${host}]` : host;
  return `${SCHEME}${user === undefined ? '' : `${user}@`}${shown}${port === undefined ? '' : `:${String(port)}`}`;
}
