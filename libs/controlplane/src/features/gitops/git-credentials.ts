import { ok, type Result } from '@skep/kernel';
import type { SecretSpec } from '@skep/model';
import { settingValue } from '@skep/model/settings';

import type { GitAddress } from './git-address.ts';
import { invalidField } from './invalid-field.ts';

export type GitCredentials =
  | {
      readonly type: 'password';
      readonly user: string;
      readonly password: string;
      /** Neither the secret nor the address names the user. */
      readonly isUserGuessed?: boolean;
    }
  | { readonly type: 'key'; readonly key: string };

/** GitHub, Gitea and Forgejo accept any user name with a token, and so does GitLab except for deploy tokens. */
const ANY_USER = 'git';
const BITBUCKET = 'bitbucket.org';
const KEY = /^-----BEGIN [A-Z ]*PRIVATE KEY-----\n/;

/** On a secret: the git servers that managers may send it to, as `host` or `host:port`, separated by commas. */
const GIT_HOSTS_LABEL = 'skep.git-hosts';

/** Rejects a server that the secret's label does not list. Without the label, any server is allowed. */
export function checkSecretHost(
  { name, labels }: Pick<SecretSpec, 'name' | 'labels'>,
  { host }: Pick<GitAddress, 'host'>,
): Result<undefined> {
  const hosts = settingValue(labels, GIT_HOSTS_LABEL)?.map((each) => each.toLowerCase());
  return hosts === undefined || hosts.includes(host.toLowerCase())
    ? ok(undefined)
    : invalidSecret(
        `secret ${name} may not be sent to ${host}: its label ${GIT_HOSTS_LABEL} does not list that server`,
      );
}

/** Parses a cluster secret: `user:token`, a token, or a private SSH key, depending on the protocol of the address. */
export function readCredentials(name: string, data: Uint8Array, address: GitAddress): Result<GitCredentials> {
  const text = Buffer.from(data).toString('utf8').replaceAll('\r\n', '\n').trim();
  const isKey = KEY.test(text);
  if (address.protocol === 'ssh') {
    if (!isKey) {
      return invalidSecret(
        `secret ${name} is not a private SSH key, which an SSH URL for ${address.host} requires`,
      );
    }
    return isEncrypted(text)
      ? invalidSecret(`the SSH key in secret ${name} is protected by a passphrase; use a key without one`)
      : ok({ type: 'key', key: `${text}\n` });
  }
  if (isKey) {
    return invalidSecret(
      `secret ${name} is an SSH key; use an SSH URL (git@${address.host}:...), or a token with this URL`,
    );
  }
  // eslint-disable-next-line no-control-regex -- A control character ends the value in git's credential protocol.
  if (text === '' || /[\u0000-\u001f]/.test(text)) {
    return invalidSecret(
      `secret ${name} must contain a single line (user:token or a token) or a private SSH key`,
    );
  }
  const colon = text.indexOf(':');
  const password = text.slice(colon + 1);
  const user = colon > 0 ? text.slice(0, colon) : userOfAddress(address, password);
  if (user !== undefined) {
    return ok({ type: 'password', user, password });
  }
  if (password.startsWith('gldt-')) {
    return invalidSecret(
      `secret ${name} is a GitLab deploy token, which works only with its user name: store name:token, such as gitlab+deploy-token-1:gldt-...`,
    );
  }
  return ok({ type: 'password', user: guessUser(address, password), password, isUserGuessed: true });
}

/** Bitbucket's clone addresses name the account, which its access tokens (ATCT...) do not work with. */
function userOfAddress({ host, user }: GitAddress, token: string): string | undefined {
  return host === BITBUCKET && token.startsWith('ATCT') ? undefined : user;
}

/** Bitbucket Cloud has one fixed user name for personal API tokens (ATAT...) and one for access tokens. */
function guessUser({ host }: GitAddress, token: string): string {
  if (host !== BITBUCKET) {
    return ANY_USER;
  }
  return token.startsWith('ATAT') ? 'x-bitbucket-api-token-auth' : 'x-token-auth';
}

/** Reports whether a private key needs a passphrase. PEM has a header for it, and the OpenSSH format names a cipher. */
function isEncrypted(key: string): boolean {
  if (/\nProc-Type: .*ENCRYPTED|^-----BEGIN ENCRYPTED/.test(key)) {
    return true;
  }
  const body = Buffer.from(key.split('\n').slice(1, -1).join(''), 'base64');
  const magic = 'openssh-key-v1\0';
  if (body.subarray(0, magic.length).toString('latin1') !== magic || body.length < magic.length + 4) {
    return false;
  }
  const start = magic.length + 4;
  const length = body.readUInt32BE(magic.length);
  return body.subarray(start, start + length).toString('latin1') !== 'none';
}

function invalidSecret(message: string): Result<never> {
  return invalidField('secret', message);
}
