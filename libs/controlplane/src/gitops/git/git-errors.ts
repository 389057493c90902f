import type { GitAddress } from '../git-address.ts';

/** The details of a Git operation that its error message may mention. */
export interface GitQuestion {
  readonly address: Pick<GitAddress, 'protocol' | 'host'>;
  /** Name of the secret with the credentials. */
  readonly secret?: string | undefined;
  /** The secret is a token without a user name. */
  readonly isUserGuessed?: boolean | undefined;
  /** The name of the manager that runs git. */
  readonly hostname: string;
}

type Sentence = (question: GitQuestion) => string;

const HOW_TO_SECRET =
  'store user:token, a token or an SSH key in a cluster secret and set it as the Git secret of the stack';

const userHint = ({ isUserGuessed }: GitQuestion): string =>
  isUserGuessed === true
    ? '; some tokens work only with their user name, so try a secret with name:token'
    : '';

const refused: Sentence = ({ address: { host }, secret }) =>
  secret === undefined
    ? `${host} requires authentication, or the repository does not exist: ${HOW_TO_SECRET}`
    : `${host} rejected the credentials in secret ${secret}: check that they are still valid and have read access to the repository`;

const unknownHost: Sentence = ({ address: { host }, hostname }) =>
  `manager ${hostname} cannot resolve ${host}: check the repository URL`;

const unreachable: Sentence = ({ address: { host }, hostname }) =>
  `manager ${hostname} cannot connect to ${host}: check that the server is up and reachable from the managers`;

/** Returns the message for a connection that the manager failed to open on behalf of git. */
export const connectionProblem = (step: 'resolve' | 'connect', question: GitQuestion): string =>
  (step === 'resolve' ? unknownHost : unreachable)(question);

/** The first match wins. git runs in the C locale. */
const SENTENCES: readonly (readonly [RegExp, Sentence])[] = [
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
    ({ address: { host } }) =>
      `the SSH host key of ${host} has changed, which may indicate a man-in-the-middle attack; if the server's administrator confirms the new key, trust it in the console or with "swarm stack git STACK --forget-host-key"`,
  ],
  [
    /could not read (?:Username|Password)|Authentication failed|Access denied|error: 40[13]/i,
    (question) => refused(question) + userHint(question),
  ],
  [/Permission denied \(/, refused],
  [/Could not resolve host/i, unknownHost],
  [
    /(?:certificate|server) verification failed|SSL certificate (?:problem|OpenSSL verify)|certificate verify failed|certificate subject name|Problem with the SSL CA cert/i,
    ({ address: { host }, hostname }) =>
      `manager ${hostname} does not trust the certificate of ${host}: add its CA to the system trust store on each manager (update-ca-certificates)`,
  ],
  [
    /Failed to connect|Could(?:n't| not) connect|Connection (?:refused|timed out|reset)|No route to host|Network is unreachable|Operation too slow|Empty reply|\b(?:GnuTLS|OpenSSL|TLS|SSL)\b|gnutls_|SSL_/i,
    unreachable,
  ],
  [
    /not found|does not appear to be a git repository|does not exist|error: 404/i,
    (question) =>
      `repository not found on ${question.address.host}${question.secret === undefined ? `, or it requires authentication: ${HOW_TO_SECRET}` : `, or secret ${question.secret} has no access to it${userHint(question)}`}`,
  ],
  [
    /not our ref|unadvertised object|no such remote ref/i,
    ({ address: { host } }) =>
      `${host} does not allow fetching this commit by its hash: use a branch or a tag`,
  ],
  [
    /File too large|No space left|Disk quota/i,
    ({ hostname }) =>
      `the repository is too large for manager ${hostname}: move the stack's files to a separate repository`,
  ],
];

/** Turns git's stderr into a message with a remedy. It never contains credentials. */
export function gitProblem(said: string, question: GitQuestion): string {
  // git quotes the URL, which must not match a pattern.
  const reason = said.replaceAll(/'\w+:\/\/[^']*'/g, "''");
  const known = SENTENCES.find(([pattern]) => pattern.test(reason));
  if (known !== undefined) {
    return known[1](question);
  }
  const lines = said
    .split('\n')
    .map((line) => line.replace(/^(?:fatal|error|remote|ssh): */i, '').trim())
    .filter((line) => line !== '');
  return `git could not read from ${question.address.host}: ${(lines.at(-1) ?? 'no error message').slice(0, 300)}`;
}
