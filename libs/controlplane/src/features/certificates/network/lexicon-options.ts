import type { DnsApiField, DnsApiName } from '@skep/model/dns-apis';

interface LexiconProvider<Field extends string = string> {
  /** Lexicon's name, if it differs. */
  readonly id?: string;
  /** The option for each credential. Users can set no other option, because some name files or URLs. */
  readonly options: Readonly<Record<Field, string>>;
  readonly flags?: readonly string[];
  /** The shortest TTL, if it is more than 60 seconds. */
  readonly ttl?: number;
  /** The first version of Lexicon that works with the provider's current API. */
  readonly since?: string;
}

const TOKEN = { token: 'AUTH_TOKEN' };

export const LEXICON_PROVIDERS: Readonly<Record<DnsApiName, LexiconProvider>> = {
  cloudflare: { options: TOKEN },
  route53: {
    options: { 'access-key-id': 'AUTH_ACCESS_KEY', 'secret-access-key': 'AUTH_ACCESS_SECRET' },
    flags: ['--private-zone=false'],
  },
  google: { id: 'googleclouddns', options: { 'service-account-key': 'AUTH_SERVICE_ACCOUNT_INFO' } },
  azure: {
    options: {
      'tenant-id': 'AUTH_TENANT_ID',
      'subscription-id': 'AUTH_SUBSCRIPTION_ID',
      'resource-group': 'RESOURCE_GROUP',
      'client-id': 'AUTH_CLIENT_ID',
      'client-secret': 'AUTH_CLIENT_SECRET',
    },
  },
  hetzner: { options: TOKEN, since: '3.24' },
  digitalocean: { options: TOKEN },
  desec: { options: TOKEN, ttl: 3600, since: '3.24' },
  linode: { id: 'linode4', options: TOKEN },
  ovh: {
    options: {
      'application-key': 'AUTH_APPLICATION_KEY',
      'application-secret': 'AUTH_APPLICATION_SECRET',
      'consumer-key': 'AUTH_CONSUMER_KEY',
    },
    flags: ['--auth-entrypoint=ovh-eu'],
    since: '3.24',
  },
  porkbun: { options: { 'api-key': 'AUTH_KEY', 'secret-key': 'AUTH_SECRET' }, ttl: 600, since: '3.19' },
  scaleway: { options: { 'secret-key': 'AUTH_SECRET_KEY' }, since: '3.23.1' },
  vultr: { options: TOKEN, ttl: 120 },
} satisfies { [N in DnsApiName]: LexiconProvider<DnsApiField<N>> };

/** Converts credentials to Lexicon's variables. Other users of the host can read arguments, but not the environment. */
export function lexiconVariables(
  name: DnsApiName,
  credentials: Readonly<Record<string, string>>,
): Record<string, string> {
  const { id = name, options } = LEXICON_PROVIDERS[name];
  const variables: Record<string, string> = {};
  for (const [field, option] of Object.entries(options)) {
    const value = credentials[field];
    if (value !== undefined) {
      // Google's option also accepts `file::PATH`, so users must not choose the prefix.
      variables[`LEXICON_${id.toUpperCase()}_${option}`] =
        name === 'google' ? `base64::${Buffer.from(value).toString('base64')}` : value;
    }
  }
  return variables;
}
