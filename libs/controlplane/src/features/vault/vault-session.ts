import { SwarmError, type Clock } from '@skep/kernel';
import type { VaultSettings } from '@skep/model/vault';
import { z } from 'zod';

import { excerptOf, type JsonResponse, type SendJson } from '../../transport/json-request.ts';

export type VaultValues = Readonly<Record<string, unknown>>;

const Values = z.record(z.string(), z.unknown());
const Errors = z.object({ errors: z.array(z.string()).min(1) });
const Auth = z.object({ auth: z.object({ client_token: z.string(), lease_duration: z.number() }) });
const Token = z.object({ data: z.object({ ttl: z.number(), renewable: z.boolean().optional() }) });
const Mount = z.object({
  data: z.object({
    path: z.string(),
    type: z.string(),
    options: z.object({ version: z.string().optional() }).nullish(),
  }),
});
const V1Secret = z.object({ data: Values }).transform(({ data }) => data);
const V2Secret = z.object({ data: V1Secret }).transform(({ data }) => data);

/** Also bounds the time for which a revoked token or a changed mount goes unnoticed. */
const REFRESH_MS_MAX = 3_600_000;

interface Lease {
  readonly token: string;
  readonly refreshAtMs: number;
}

/** A client for the KV engines of one Vault or OpenBao server. It keeps its token alive. */
export class VaultSession {
  readonly #settings: VaultSettings;
  readonly #credential: string;
  readonly #ports: { readonly send: SendJson; readonly clock: Clock };
  #lease: Lease | undefined;
  #pending: Promise<Lease> | undefined;
  /** The KV version of each mount, by its path with a final slash. */
  readonly #mounts = new Map<string, 1 | 2>();

  constructor(
    settings: VaultSettings,
    credential: string,
    ports: { readonly send: SendJson; readonly clock: Clock },
  ) {
    this.#settings = settings;
    this.#credential = credential;
    this.#ports = ports;
  }

  /** Returns a valid token. It logs in or renews the token when half of its lifetime has passed. */
  async authenticate(): Promise<string> {
    if (this.#lease === undefined || this.#lease.refreshAtMs <= this.#ports.clock.monotonicMs()) {
      this.#mounts.clear();
      this.#pending ??= this.#refresh().finally(() => (this.#pending = undefined));
      this.#lease = await this.#pending;
    }
    return this.#lease.token;
  }

  /** Reads the latest version of a path, as `vault kv get` names it. @throws SwarmError with a remedy. */
  async read(path: string): Promise<VaultValues> {
    const lease = this.#lease;
    return this.#read(path).catch((error: unknown) => {
      // The token was revoked, and a new login may work.
      if (lease !== undefined && this.#lease === undefined) {
        return this.#read(path);
      }
      throw error;
    });
  }

  async #read(path: string): Promise<VaultValues> {
    const token = await this.authenticate();
    const [mount, version] = await this.#mountOf(path, token);
    const apiPath = version === 1 ? path : `${mount}data/${path.slice(mount.length)}`;
    const response = await this.#send(apiPath, token);
    if (response.status === 404) {
      // The mount may have been upgraded to version 2.
      this.#mounts.delete(mount);
      throw new SwarmError('not_found', `${path} does not exist in Vault, or its latest version is deleted`);
    }
    return this.#parse(
      version === 1 ? V1Secret : V2Secret,
      response,
      `read ${path}`,
      `allow "read" on ${apiPath}`,
    );
  }

  async #mountOf(path: string, token: string): Promise<readonly [path: string, version: 1 | 2]> {
    const known = [...this.#mounts].find(([mount]) => path.startsWith(mount));
    if (known !== undefined) {
      return known;
    }
    // Every token that may use a path below a mount can call this endpoint.
    const response = await this.#send(`sys/internal/ui/mounts/${path}`, token);
    const { data } = this.#parse(Mount, response, `read ${path}`, 'check the path and the policy');
    if (data.type !== 'kv' && data.type !== 'generic') {
      throw new SwarmError(
        'failed_precondition',
        `${path} is in an engine of the type ${excerptOf(data.type)}; use a KV engine, whose values do not change at each read`,
      );
    }
    const version = data.options?.version === '2' ? 2 : 1;
    this.#mounts.set(data.path, version);
    return [data.path, version];
  }

  async #refresh(): Promise<Lease> {
    const { appRole } = this.#settings;
    const leaseOf = (token: string, ttlSeconds: number): Lease => ({
      token,
      refreshAtMs: this.#ports.clock.monotonicMs() + Math.min(ttlSeconds * 500 || Infinity, REFRESH_MS_MAX),
    });
    if (appRole !== undefined) {
      const body = { role_id: appRole.roleId, secret_id: this.#credential };
      const response = await this.#send(`auth/${appRole.mount ?? 'approle'}/login`, undefined, body);
      const { auth } = this.#parse(Auth, response, 'log in', 'check the role ID and the secret ID');
      return leaseOf(auth.client_token, auth.lease_duration);
    }
    const token = this.#credential;
    const remedy =
      'the token is wrong or has expired; connect the project with a new one ("swarm vault set")';
    const { data } = this.#parse(
      Token,
      await this.#send('auth/token/lookup-self', token),
      'look up the token',
      remedy,
    );
    // A token that may not renew itself still works until it expires.
    const renewal =
      data.renewable === true ? await this.#send('auth/token/renew-self', token, {}) : undefined;
    return leaseOf(token, Auth.safeParse(renewal?.json).data?.auth.lease_duration ?? data.ttl);
  }

  #send(path: string, token: string | undefined, body?: object): Promise<JsonResponse> {
    const { address, namespace, caPem } = this.#settings;
    const escaped = path.split('/').map(encodeURIComponent).join('/');
    return this.#ports.send({
      url: new URL(`${address.replace(/\/+$/, '')}/v1/${escaped}`),
      method: body === undefined ? 'GET' : 'POST',
      headers: {
        'x-vault-request': 'true',
        ...(token === undefined ? {} : { 'x-vault-token': token }),
        ...(namespace === undefined ? {} : { 'x-vault-namespace': namespace }),
      },
      body,
      ca: caPem,
    });
  }

  #parse<T>(schema: z.ZodType<T>, { status, json }: JsonResponse, action: string, remedy: string): T {
    const parsed = status === 200 ? schema.safeParse(json) : undefined;
    if (parsed?.success === true) {
      return parsed.data;
    }
    const errors = Errors.safeParse(json).data?.errors.join('; ').replaceAll(this.#credential, '…');
    const reason = `HTTP ${String(status)}${errors === undefined ? '' : `: ${excerptOf(errors)}`}`;
    const message = `failed to ${action} at ${new URL(this.#settings.address).host} (${reason})`;
    if (status >= 500 || status === 429 || status === 412) {
      throw new SwarmError('unavailable', message);
    }
    if (status === 403) {
      // The token may have been revoked, so the next request logs in again.
      this.#lease = undefined;
    }
    const hint =
      status === 400 || status === 403
        ? remedy
        : 'check that the address is that of a Vault or OpenBao server';
    throw new SwarmError('failed_precondition', `${message}; ${hint}`);
  }
}

/** Returns the value of a key as the content of a secret. @throws SwarmError `not_found`. */
export function vaultValueOf(
  values: VaultValues,
  { path, key }: { readonly path: string; readonly key: string },
): Uint8Array {
  const value = Object.hasOwn(values, key) ? (values[key] ?? '') : '';
  if (value === '') {
    throw new SwarmError('not_found', `${path} in Vault has no value for the key ${key}`);
  }
  return new TextEncoder().encode(typeof value === 'string' ? value : JSON.stringify(value));
}
