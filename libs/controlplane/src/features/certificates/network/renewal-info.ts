import 'reflect-metadata';

import { AuthorityKeyIdentifierExtension, X509Certificate } from '@peculiar/x509';
import { z } from 'zod';

import { tryParseJson } from '@skep/kernel';

import type { CertificateNetwork, NetworkContext } from '../certificate-ports.ts';
import { sendAcmeRequest } from './acme-transport.ts';

const Directory = z.object({ renewalInfo: z.string() });
const Time = z.iso.datetime({ offset: true }).transform((text) => Date.parse(text));
const RenewalResponse = z.object({ suggestedWindow: z.object({ start: Time, end: Time }) });

/** Requests the ACME renewal information (ARI, RFC 9773) of a certificate. This needs no account. */
export const renewalInfo: CertificateNetwork['renewalInfo'] = async (chainPem, context) => {
  const resource = await renewalResourceOf(chainPem, context);
  if (resource === undefined) {
    return undefined;
  }
  const { text, retryAfterMs } = await sendAcmeRequest(resource.url, context);
  const window = RenewalResponse.safeParse(tryParseJson(text)).data?.suggestedWindow;
  if (window === undefined || window.end <= window.start) {
    throw new Error('the CA returned an invalid renewal window');
  }
  return { startMs: window.start, endMs: window.end, retryAfterMs };
};

/** Returns the ARI identifier and URL of a chain's first certificate, or undefined if the CA does not support ARI. */
export async function renewalResourceOf(
  chainPem: string,
  context: NetworkContext,
): Promise<{ readonly id: string; readonly url: string } | undefined> {
  const { text } = await sendAcmeRequest(context.settings.directoryUrl, context);
  const directory = Directory.safeParse(tryParseJson(text)).data;
  if (directory === undefined) {
    return undefined;
  }
  const certificate = new X509Certificate(chainPem);
  const keyId = certificate.getExtension(AuthorityKeyIdentifierExtension)?.keyId;
  if (keyId === undefined) {
    return undefined;
  }
  // In DER, a positive integer whose highest bit is set starts with a zero byte.
  const serial = certificate.serialNumber.replace(/^[89a-f]/i, '00$&');
  const id = [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.');
  return { id, url: `${directory.renewalInfo.replace(/\/$/, '')}/${id}` };
}
