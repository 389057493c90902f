import { decodeText, fail, ok, type Result } from '@skep/kernel';
import type { Route, Secret, SecretReference, ServiceSpec } from '@skep/model';

const USERS_MAX = 1000;
const PASSWORD_HASH = /^(\$(apr1|2[abxy]|[156y])\$.{20,}|\{SHA\}.{28})$/;

/**
 * Returns the reference to a route's `basic-auth` secret. The secret must be one of the service's own, so that it is versioned
 * with the service and cannot be removed while it is in use.
 */
export function basicAuthReferenceOf(
  { task }: ServiceSpec,
  { basicAuth: name }: Route,
): SecretReference | undefined {
  if (name === undefined) {
    return undefined;
  }
  const { secrets = [] } = task.container;
  return (
    secrets.find(({ file }) => file.name === name || file.name === `/run/secrets/${name}`) ??
    secrets.find(({ secretName }) => secretName === name) ??
    // In a project, the label can have the short name.
    secrets.find(({ secretName }) => secretName.endsWith(`--${name}`))
  );
}

export const basicAuthSecretIdOf = (spec: ServiceSpec, route: Route): string | undefined =>
  basicAuthReferenceOf(spec, route)?.secretId;

/** Returns the `user:password` lines of a route's basic authentication, or undefined if it has none. */
export function basicAuthUsersOf(
  spec: ServiceSpec,
  route: Route,
  getSecret: (id: string) => Secret | undefined,
): Result<readonly string[]> | undefined {
  const name = route.basicAuth;
  if (name === undefined) {
    return undefined;
  }
  const secret = getSecret(basicAuthSecretIdOf(spec, route) ?? '');
  return secret === undefined
    ? fail('invalid_argument', `the service has no secret ${name}; add it to the service's secrets`)
    : usersOfSecret(secret, name);
}

const parsedSecrets = new WeakMap<Secret, Result<readonly string[]>>();

/** Parses a valid secret only once, because thousands of routes can share it. `name` is for error messages. */
export function usersOfSecret(secret: Secret, name: string = secret.spec.name): Result<readonly string[]> {
  let users = parsedSecrets.get(secret);
  if (users?.ok !== true) {
    const text = decodeText(secret.data, `secret ${name}`);
    users = text.ok ? parseUsers(text.value, name) : text;
    parsedSecrets.set(secret, users);
  }
  return users;
}

/**
 * Rejects password hashes, because the proxy would compute one for every request and stall all other routes. No error
 * message quotes the content.
 */
function parseUsers(text: string, name: string): Result<string[]> {
  const users: string[] = [];
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '' || line.startsWith('#')) {
      continue;
    }
    const where = `line ${String(index + 1)} of secret ${name}`;
    const password = /^[^:]+:(.+)$/.exec(line)?.[1];
    if (password === undefined) {
      return fail('invalid_argument', `${where} is not user:password`);
    }
    if (PASSWORD_HASH.test(password)) {
      return fail('invalid_argument', `${where} has a password hash; write the password itself`);
    }
    users.push(line);
  }
  return users.length === 0 || users.length > USERS_MAX
    ? fail('invalid_argument', `secret ${name} must have 1 to ${String(USERS_MAX)} lines of user:password`)
    : ok(users);
}
