import { isVersionAtLeast } from '@skep/io/program-version';
import { SwarmError, isRecord, tryParseJson } from '@skep/kernel';
import type { ChallengeRecord, DnsProvider } from '@skep/model';
import { DNS_APIS } from '@skep/model/dns-apis';

import type { CertificateNetwork, NetworkContext } from '../certificate-ports.ts';
import { detailOf } from '../issuance-error.ts';
import { DnsProgramError, PIPX_COMMAND, lastLine, runDnsProgram } from './dns-program.ts';
import { challengeName, resolverFor, zoneOf } from './dns-queries.ts';
import { LEXICON_PROVIDERS, lexiconVariables } from './lexicon-options.ts';

type DnsApi = Extract<DnsProvider, { type: 'api' }>;

/** Runs one action on the TXT records of a name, and returns its result. */
type Lexicon = (action: 'create' | 'delete' | 'list', value?: string) => Promise<unknown>;

/**
 * Publishes or removes a record. Depending on the provider, Lexicon fails when a change is repeated, or reports a
 * failed removal as a success. The provider's list of records decides in these cases.
 */
export async function updateApiRecord(
  provider: DnsApi,
  action: 'present' | 'cleanup',
  { name, value }: ChallengeRecord,
  context: NetworkContext,
): Promise<void> {
  await requireVersion(provider, context);
  const lexicon = await lexiconFor(provider, name, context);
  const isWanted = action === 'present';
  const failure = await lexicon(isWanted ? 'create' : 'delete', value).then(() => undefined, detailOf);
  if (isWanted && failure === undefined) {
    return;
  }
  const records = await lexicon('list');
  const exists =
    Array.isArray(records) &&
    records.some((each) => isRecord(each) && String(each['content']).includes(value));
  if (exists !== isWanted) {
    throw new Error(failure ?? 'the provider still lists the record');
  }
}

export const testDnsApi: CertificateNetwork['testDnsApi'] = async (provider, context) => {
  const { name, testDomain } = provider;
  try {
    await requireVersion(provider, context);
    const lexicon = await lexiconFor(provider, await challengeName(testDomain, context), context);
    await lexicon('list');
  } catch (error) {
    const remedy = context.signal.aborted
      ? 'check that the leader can reach the provider'
      : 'check the test domain, the credentials and their permissions';
    throw new SwarmError(
      'failed_precondition',
      error instanceof DnsProgramError
        ? error.message
        : `cannot read the records of ${testDomain} at ${DNS_APIS[name].title} (${detailOf(error)}); ${remedy}`,
    );
  }
};

async function requireVersion(provider: DnsApi, { signal }: NetworkContext): Promise<void> {
  const { since } = LEXICON_PROVIDERS[provider.name];
  if (since === undefined) {
    return;
  }
  const version = /\d+(\.\d+)+/.exec(await runDnsProgram(provider, ['--version'], { signal }))?.[0];
  if (version !== undefined && isVersionAtLeast(version, since) === false) {
    throw new DnsProgramError(
      `${DNS_APIS[provider.name].title} requires lexicon ${since} or later, but the leader has ${version}; on every manager, run "${PIPX_COMMAND}"`,
    );
  }
}

async function lexiconFor(
  provider: DnsApi,
  name: string,
  { settings, signal }: NetworkContext,
): Promise<Lexicon> {
  const zone = await zoneOf(name, resolverFor(settings.resolvers));
  // The zone becomes an argument. A domain that does not exist yields its top-level domain.
  if (!/^\w.*\./.test(zone)) {
    throw new Error(`no DNS zone contains ${name}`);
  }
  const { id = provider.name, flags = [], ttl = 60 } = LEXICON_PROVIDERS[provider.name];
  const variables = lexiconVariables(provider.name, provider.secret);
  const secrets = Object.values(variables);
  // Lexicon downloads the public suffix list once, by default without a timeout. It also has a built-in copy.
  const env = { ...variables, TLDEXTRACT_CACHE_TIMEOUT: '3' };
  return async (action, value) => {
    // Without --delegated, Lexicon assumes that the zone is the registered domain. A value can start with a hyphen.
    const args = [
      `--delegated=${zone}`,
      id,
      action,
      zone,
      'TXT',
      `--name=${name}.`,
      '--output=JSON',
      ...flags,
    ];
    const change = value === undefined ? [] : [`--content=${value}`, `--ttl=${String(ttl)}`];
    const output = await runDnsProgram(provider, [...args, ...change], { signal, env, secrets });
    // The log precedes the result. With some providers, a failure has exit code 0 and the result `false`.
    const lines = output.trim().split('\n');
    const result = tryParseJson(lines.pop() ?? '');
    if (action === 'list' ? !Array.isArray(result) : result === false) {
      throw new Error(`lexicon ${action} failed: ${lastLine(lines.join('\n'), secrets) || 'no details'}`);
    }
    return result;
  };
}
