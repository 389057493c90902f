import { isRecord, tryParseJson } from '@skep/kernel';

export interface DnsApiInfo {
  readonly title: string;
  /** The names of its credentials. */
  readonly fields: readonly string[];
  /** Without credentials, it uses the role of the cloud instance. */
  readonly hasInstanceRole?: true;
}

/** The DNS providers whose API the leader calls through Lexicon. */
export const DNS_APIS = {
  cloudflare: { title: 'Cloudflare', fields: ['token'] },
  route53: {
    title: 'Amazon Route 53',
    fields: ['access-key-id', 'secret-access-key'],
    hasInstanceRole: true,
  },
  google: { title: 'Google Cloud DNS', fields: ['service-account-key'] },
  azure: {
    title: 'Azure DNS',
    fields: ['tenant-id', 'subscription-id', 'resource-group', 'client-id', 'client-secret'],
  },
  hetzner: { title: 'Hetzner', fields: ['token'] },
  digitalocean: { title: 'DigitalOcean', fields: ['token'] },
  desec: { title: 'deSEC', fields: ['token'] },
  linode: { title: 'Linode', fields: ['token'] },
  ovh: { title: 'OVHcloud (Europe)', fields: ['application-key', 'application-secret', 'consumer-key'] },
  porkbun: { title: 'Porkbun', fields: ['api-key', 'secret-key'] },
  scaleway: { title: 'Scaleway', fields: ['secret-key'] },
  vultr: { title: 'Vultr', fields: ['token'] },
} as const satisfies Record<string, DnsApiInfo>;

export type DnsApiName = keyof typeof DNS_APIS;
export type DnsApiField<N extends DnsApiName = DnsApiName> = (typeof DNS_APIS)[N]['fields'][number];

export const DNS_API_NAMES = Object.keys(DNS_APIS) as readonly DnsApiName[];

export function isDnsApiName(name: string): name is DnsApiName {
  return Object.hasOwn(DNS_APIS, name);
}

/** Returns the problem of each missing or malformed credential. No message contains a value. */
export function dnsCredentialProblems(
  name: DnsApiName,
  credentials: Readonly<Record<string, string>>,
): { readonly field?: string; readonly message: string }[] {
  const { title, fields, hasInstanceRole }: DnsApiInfo = DNS_APIS[name];
  const given = Object.keys(credentials);
  if (given.some((field) => !fields.includes(field))) {
    return [{ message: `must contain only ${fields.join(', ')}` }];
  }
  return (given.length === 0 && hasInstanceRole ? [] : fields).flatMap((field) => {
    const value = credentials[field];
    const message = value === undefined ? `is required for ${title}` : valueProblem(field, value);
    return message === undefined ? [] : [{ field, message }];
  });
}

function valueProblem(field: string, value: string): string | undefined {
  if (field !== 'service-account-key') {
    return /^[!-~]+$/.test(value) ? undefined : 'must be ASCII text without spaces or line breaks';
  }
  const key = tryParseJson(value);
  return isRecord(key) &&
    ['project_id', 'client_email', 'private_key'].every((each) => typeof key[each] === 'string')
    ? undefined
    : 'must be the content of the JSON key file of a service account';
}
