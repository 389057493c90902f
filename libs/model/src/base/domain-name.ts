import { fail, ok, type Result } from '@skep/kernel/errors';

/** A host name with an optional path prefix, both in lower case. `path` is empty, or has no trailing slash. */
export interface Domain {
  readonly host: string;
  readonly path: string;
  /** The path as the user wrote it, if it has capitals. Applications can be case-sensitive, so links use it. */
  readonly spelling?: string | undefined;
}

const HOST_LENGTH_MAX = 253;
const PATH_LENGTH_MAX = 200;
const HOST_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const PATH_SEGMENT = /^[a-z0-9._~@+=-]+$/;

/** Suffixes that are reserved for private use, so that no public CA issues certificates for them. */
const PRIVATE_SUFFIXES: readonly string[] = [
  'localhost',
  'local',
  'internal',
  'test',
  'example',
  'invalid',
  'lan',
  'home',
  'corp',
  'home.arpa',
];

function invalid(text: string, reason: string): Result<never> {
  return fail('invalid_argument', `${JSON.stringify(text.slice(0, 80))} is not a valid domain: ${reason}`);
}

/** Parses a host name, which may start with `*.`. Returns it in lower case, without a trailing dot. */
export function parseHostName(text: string): Result<string> {
  if (text.includes('://')) {
    return invalid(text, 'remove the scheme, as in app.example.com');
  }
  if (/[^ -~]/.test(text)) {
    return invalid(text, 'use only ASCII, and write an international name in its xn-- form');
  }
  const host = text.toLowerCase().replace(/\.$/, '');
  const labels = host.replace(/^\*\./, '').split('.');
  if (/^[\d.]+$|^\[|:.*:/.test(host)) {
    return invalid(text, 'use a host name, not an IP address');
  }
  if (/:\d+$/.test(host)) {
    return invalid(text, "remove the port, and set the container's port with the option port");
  }
  if (labels.some((label) => label.includes('*'))) {
    return invalid(text, 'a wildcard must be the complete first label, as in *.example.com');
  }
  if (host.length > HOST_LENGTH_MAX || !labels.every((label) => HOST_LABEL.test(label))) {
    return invalid(text, 'use letters, digits and hyphens, with dots between labels of up to 63 characters');
  }
  return ok(host);
}

/** Parses `HOST` or `HOST/PATH`. */
export function parseDomain(text: string): Result<Domain> {
  const slash = text.includes('://') ? -1 : text.indexOf('/');
  const host = parseHostName(slash === -1 ? text : text.slice(0, slash));
  if (!host.ok) {
    return host;
  }
  const path = slash === -1 ? '' : text.slice(slash).replace(/\/$/, '');
  const segments = path.split('/').slice(1);
  const isValid = (segment: string): boolean =>
    !/[^ -~]/.test(segment) && PATH_SEGMENT.test(segment.toLowerCase()) && !/^\.\.?$/.test(segment);
  if (path.length > PATH_LENGTH_MAX || !segments.every(isValid)) {
    return invalid(
      text,
      `the path must be a prefix such as /api/v1, with up to ${String(PATH_LENGTH_MAX)} letters, digits and ._~@+=-`,
    );
  }
  return ok({ host: host.value, path: path.toLowerCase(), ...(/[A-Z]/.test(path) && { spelling: path }) });
}

export function formatDomain({ host, path }: Domain): string {
  return `${host}${path}`;
}

export function isWildcardHost(host: string): boolean {
  return host.startsWith('*.');
}

/** Whether a host name cannot get a certificate from a public CA. */
export function isPrivateHost(host: string): boolean {
  const name = host.replace(/^\*\./, '');
  return (
    !name.includes('.') || PRIVATE_SUFFIXES.some((suffix) => name === suffix || name.endsWith(`.${suffix}`))
  );
}

/** Whether `pattern` is `host`, or a wildcard that matches it. As in certificates, `*` stands for exactly one label. */
export function hostMatches(pattern: string, host: string): boolean {
  return pattern === host || (host.includes('.') && pattern === wildcardOf(host));
}

/** Returns the wildcard name that matches a host: `*.example.com` for `app.example.com`. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]+/, '*');
}
