import type { GitAddress } from './git-address.ts';

/** What git was asked for, as far as a sentence about its failure names it. */
export interface GitQuestion {
  readonly address: Pick<GitAddress, 'protocol' | 'host'>;
  /** Name of the secret with the credentials. */
  readonly secret?: string | undefined;
  /** The secret is a token without a user name. */
  readonly isUserGuessed?: boolean | undefined;
  /** Name of the manager that asks. */
  readonly hostname: string;
}

type Sentence = (question: GitQuestion) => string;

const HOW_TO_SECRET =
  'put user:token, a token or an SSH key into a cluster secret (swarm secret create NAME FILE) and name it with --git-secret';

const userHint = ({ isUserGuessed }: GitQuestion): string =>
  isUserGuessed === true
    ? '; some tokens work only with their user name, so try a secret with name:token'
    : '';

const refused: Sentence = ({ address: { host }, secret }) =>
  secret === undefined
    ? `${host} shows this repository, if there is one, only to those who sign in: ${HOW_TO_SECRET}`
    : `${host} does not let the credentials of secret ${secret} read this repository: see whether they are still valid and may read it`;

const unknownHost: Sentence = ({ address: { host }, hostname }) =>
  `${hostname} knows no host ${host}: see whether the address is right`;

const unreachable: Sentence = ({ address: { host }, hostname }) =>
  `${host} does not answer ${hostname}: see whether it runs, and whether the managers may reach it`;

/** The message for a connection that the manager itself failed to make for git. */
export const connectionProblem = (step: 'resolve' | 'connect', question: GitQuestion): string =>
  (step === 'resolve' ? unknownHost : unreachable)(question);

/** The first that fits says what happened. git's words are those of the C locale. */
const SENTENCES: readonly (readonly [RegExp, Sentence])[] = [
  [
    /failed to execute git/,
    ({ hostname }) => `the manager ${hostname} has no program git: install it there (apt install git)`,
  ],
  [
    /cannot run ssh/,
    ({ hostname }) =>
      `the manager ${hostname} has no program ssh: install it there (apt install openssh-client)`,
  ],
  [
    /REMOTE HOST IDENTIFICATION HAS CHANGED|Host key verification failed/,
    ({ address: { host } }) =>
      `${host} shows another SSH key than before, so somebody may be in between; if its owner confirms the new one, take it with "swarm stack git STACK --forget-host-key"`,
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
      `${hostname} does not trust the certificate of ${host}: add the authority that signed it to those of each manager's host (update-ca-certificates)`,
  ],
  [
    /Failed to connect|Could(?:n't| not) connect|Connection (?:refused|timed out|reset)|No route to host|Network is unreachable|Operation too slow|Empty reply|\b(?:GnuTLS|OpenSSL|TLS|SSL)\b|gnutls_|SSL_/i,
    unreachable,
  ],
  [
    /not found|does not appear to be a git repository|does not exist|error: 404/i,
    (question) =>
      `${question.address.host} has no such repository${question.secret === undefined ? `, or only for those who sign in: ${HOW_TO_SECRET}` : `, or secret ${question.secret} may not see it${userHint(question)}`}`,
  ],
  [
    /not our ref|unadvertised object|no such remote ref/i,
    ({ address: { host } }) => `${host} does not give this commit by its number: name a branch or a tag`,
  ],
  [
    /File too large|No space left|Disk quota/i,
    ({ hostname }) =>
      `the repository is too large for ${hostname}: put the stack's files into one of their own`,
  ],
];

/** What git's last words mean, with a remedy; never the credentials. */
export function gitProblem(said: string, question: GitQuestion): string {
  // git quotes the address, whose words are no diagnosis.
  const reason = said.replaceAll(/'\w+:\/\/[^']*'/g, "''");
  const known = SENTENCES.find(([pattern]) => pattern.test(reason));
  if (known !== undefined) {
    return known[1](question);
  }
  const lines = said
    .split('\n')
    .map((line) => line.replace(/^(?:fatal|error|remote|ssh): */i, '').trim())
    .filter((line) => line !== '');
  return `git could not read from ${question.address.host}: ${(lines.at(-1) ?? 'it did not say why').slice(0, 300)}`;
}
