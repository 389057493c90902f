import type { GitAddress } from '../git-address.ts';

/** The details of a Git operation that its error message may mention. */
export interface GitErrorContext {
  readonly address: Pick<GitAddress, 'protocol' | 'host'>;
  /** Name of the secret with the credentials. */
  readonly secret?: string | undefined;
  /** The secret is a token without a user name. */
  readonly isUserGuessed?: boolean | undefined;
  /** How to trust a changed SSH host key. The default is that of a stack. */
  readonly hostKeyRemedy?: string | undefined;
  /** The name of the manager that runs git. */
  readonly hostname: string;
}

type MessageBuilder = (context: GitErrorContext) => string;

const SECRET_HINT =
  'store user:token, a token or an SSH key in a cluster secret and set it as the Git secret';

const STACK_HOST_KEY_REMEDY = 'trust it in the console or with "swarm stack git STACK --forget-host-key"';

const userHint = ({ isUserGuessed }: GitErrorContext): string =>
  isUserGuessed === true
    ? '; some tokens work only with their user name, so try a secret with name:token'
    : '';

const unauthorized: MessageBuilder = ({ address: { host }, secret }) =>
  secret === undefined
    ? `${host} requires authentication, or the repository does not exist: ${SECRET_HINT}`
    : `${host} rejected the credentials in secret ${secret}: check that they are still valid and have read access to the repository`;

const unknownHost: MessageBuilder = ({ address: { host }, hostname }) =>
  `manager ${hostname} cannot resolve ${host}: check the repository URL`;

const unreachable: MessageBuilder = ({ address: { host }, hostname }) =>
  `manager ${hostname} cannot connect to ${host}: check that the server is up and reachable from the managers`;

/** Returns the message for a connection that the manager failed to open on behalf of git. */
export const connectionErrorMessage = (step: 'resolve' | 'connect', context: GitErrorContext): string =>
  (step === 'resolve' ? unknownHost : unreachable)(context);

const REJECTED = /could not read (?:Username|Password)|Authentication failed|Access denied|error: 40[13]/i;
const KEY_REJECTED = /Permission denied \(/;
const UNKNOWN_HOST = /Could not resolve host/i;
const UNREACHABLE =
  /Failed to connect|Could(?:n't| not) connect|Connection (?:refused|timed out|reset)|No route to host|Network is unreachable|Operation too slow|Empty reply|\b(?:GnuTLS|OpenSSL|TLS|SSL)\b|gnutls_|SSL_/i;
const NOT_FOUND = /not found|does not appear to be a git repository|does not exist|error: 404/i;
const UNKNOWN_COMMIT = /not our ref|unadvertised object|no such remote ref/i;

/** The first match wins. git runs in the C locale. */
const MESSAGES: readonly (readonly [RegExp, MessageBuilder])[] = [
  [
    /failed to execute git/,
    ({ hostname }) => `git is not installed on manager ${hostname}: install it (apt install git)`,
  ],
  [
    /cannot run ssh/,
    ({ hostname }) => `ssh is not installed on manager ${hostname}: install it (apt install openssh-client)`,
  ],
  [
    /REMOTE HOST IDENTIFICATION HAS CHANGED|Host key verification failed/,
    ({ address: { host }, hostKeyRemedy = STACK_HOST_KEY_REMEDY }) =>
      `the SSH host key of ${host} has changed, which may indicate a man-in-the-middle attack; if the server's administrator confirms the new key, ${hostKeyRemedy}`,
  ],
  [REJECTED, (context) => unauthorized(context) + userHint(context)],
  [KEY_REJECTED, unauthorized],
  [UNKNOWN_HOST, unknownHost],
  [
    /(?:certificate|server) verification failed|SSL certificate (?:problem|OpenSSL verify)|certificate verify failed|certificate subject name|Problem with the SSL CA cert/i,
    ({ address: { host }, hostname }) =>
      `manager ${hostname} does not trust the certificate of ${host}: add its CA to the system trust store on each manager (update-ca-certificates)`,
  ],
  [UNREACHABLE, unreachable],
  [
    NOT_FOUND,
    (context) =>
      `repository not found on ${context.address.host}${context.secret === undefined ? `, or it requires authentication: ${SECRET_HINT}` : `, or secret ${context.secret} has no access to it${userHint(context)}`}`,
  ],
  [
    UNKNOWN_COMMIT,
    ({ address: { host } }) =>
      `${host} does not allow fetching this commit by its hash: use a branch or a tag`,
  ],
  [
    /File too large|No space left|Disk quota|Out of memory/i,
    ({ hostname }) =>
      `the repository is too large for manager ${hostname}: move the Compose files to a separate repository`,
  ],
];

/** Returns the field of the request that the user must correct after a failure of git, if there is one. */
export function gitErrorField(
  stderr: string,
  { secret }: GitErrorContext,
): 'address' | 'ref' | 'secret' | undefined {
  const reason = withoutUrls(stderr);
  if (REJECTED.test(reason) || KEY_REJECTED.test(reason)) {
    // Servers also respond like this to an anonymous request for a repository that does not exist.
    return secret === undefined ? 'address' : 'secret';
  }
  if (UNKNOWN_COMMIT.test(reason)) {
    return 'ref';
  }
  return [UNKNOWN_HOST, UNREACHABLE, NOT_FOUND].some((pattern) => pattern.test(reason))
    ? 'address'
    : undefined;
}

/** git quotes the URL, which must not match a pattern. */
const withoutUrls = (stderr: string): string => stderr.replaceAll(/'\w+:\/\/[^']*'/g, "''");

/** Turns git's stderr into a message with a remedy. It never contains credentials. */
export function gitErrorMessage(stderr: string, context: GitErrorContext): string {
  const reason = withoutUrls(stderr);
  const match = MESSAGES.find(([pattern]) => pattern.test(reason));
  if (match !== undefined) {
    return match[1](context);
  }
  const lines = stderr
    .split('\n')
    .map((line) => line.replace(/^(?:fatal|error|remote|ssh): */i, '').trim())
    .filter((line) => line !== '');
  return `git could not read from ${context.address.host}: ${(lines.at(-1) ?? 'no error message').slice(0, 300)}`;
}
