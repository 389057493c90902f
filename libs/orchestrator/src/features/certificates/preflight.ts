import { hostOf } from '@skep/kernel';
import {
  DEFAULT_CERTIFICATE_SETTINGS,
  isProxyNode,
  proxySettingsOf,
  type CertificateSettings,
} from '@skep/model';
import { isPrivateHost } from '@skep/model/domain-name';
import type { ReadTx } from '@skep/store';

import { certificateConfigOf } from './config.ts';
import { challengeTypeOf, type AttemptFailure } from './outcome.ts';

const LISTED_MAX = 4;
/** Reserved for documentation by RFC 2606. */
const EXAMPLE_HOST = /(^|\.)example\.(com|net|org)$/;

/** The result of requesting a random challenge token from one address of a host. */
export interface Probe {
  readonly address: string;
  /** `noRoute` means that the leader cannot reach the address family, which says nothing about the CA. */
  readonly result: 'proxy' | 'otherServer' | 'closed' | 'noRoute';
  /** The status of the response, or why a redirect failed. */
  readonly detail?: string;
}

/** Returns the failure of a host that cannot get an ACME certificate with these settings, whatever its DNS records. */
export function unsupportedHostFailure(
  host: string,
  settings: CertificateSettings,
): AttemptFailure | undefined {
  const isDefaultCa = settings.directoryUrl === DEFAULT_CERTIFICATE_SETTINGS.directoryUrl;
  if (isDefaultCa && (isPrivateHost(host) || EXAMPLE_HOST.test(host))) {
    return { code: 'certificate.reserved', params: {} };
  }
  return challengeTypeOf(host, settings) === 'dns-01' && settings.dnsProvider === undefined
    ? { code: 'certificate.noProvider', params: {} }
    : undefined;
}

/** Evaluates the probes of all addresses of a host. The CA may choose any address, so each must lead to the proxy. */
export function preflightFailure(tx: ReadTx, probes: readonly Probe[]): AttemptFailure | undefined {
  const addressesWith = (...results: Probe['result'][]): string[] =>
    probes.filter(({ result }) => results.includes(result)).map(({ address }) => address);
  const proxy = proxySettingsOf(tx.cluster());
  const nodes = listed(
    tx
      .list('node')
      .flatMap((node) => (isProxyNode(proxy, node) && node.status.addr ? hostOf(node.status.addr) : [])),
  );
  if (probes.length === 0) {
    return { code: 'certificate.noRecord', params: { nodes } };
  }
  const port = String(certificateConfigOf(tx).settings.checkPort);
  const paramsOf = (addresses: readonly string[]): AttemptFailure['params'] => {
    const detail = probes.find((each) => addresses.includes(each.address) && each.detail)?.detail;
    return { addresses: listed(addresses), port, nodes, ...(detail === undefined ? {} : { detail }) };
  };
  const elsewhere = addressesWith('otherServer');
  if (elsewhere.length > 0) {
    return { code: 'certificate.wrongAddress', params: paramsOf(elsewhere) };
  }
  const closed =
    addressesWith('proxy').length > 0 ? addressesWith('closed') : addressesWith('closed', 'noRoute');
  return closed.length === 0 ? undefined : { code: 'certificate.portClosed', params: paramsOf(closed) };
}

function listed(addresses: readonly string[]): string {
  const shown = addresses.toSorted().slice(0, LISTED_MAX).join(', ');
  return addresses.length > LISTED_MAX ? `${shown}, …` : shown || '-';
}
