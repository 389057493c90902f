import type { CertificateBundle, CertificateSettings, ChallengeRecord, DnsProvider } from '@skep/model';
import type { ChallengeType, Probe, RenewalInfo } from '@skep/orchestrator';

import type { RootCa } from '../../cluster/ca/authority.ts';
import type { ControllerPorts } from '../../consensus/leadership/controller.ts';
import type { ChangesState, WatchesState } from '../../consensus/state/state-access.ts';

/** The state of an ACME order for one host (RFC 8555, section 7.1.6). */
export type OrderState =
  /** The CA waits for the response to a challenge. `value` is the key authorization, or its digest for DNS-01. */
  | { readonly status: 'pending'; readonly challenge: { readonly url: string; readonly value: string } }
  /** The CA validates the challenge or issues the certificate. */
  | {
      readonly status: 'processing';
      readonly retryAfterMs?: number | undefined;
      readonly isValidating?: boolean;
    }
  | { readonly status: 'ready'; readonly finalizeUrl: string }
  | { readonly status: 'valid'; readonly certificateUrl: string }
  | { readonly status: 'invalid'; readonly detail: string };

/** An account at an ACME CA. The methods do not retry, and reject with an `IssuanceError` if the CA reports an error. */
export interface AcmeAccount {
  /** Returns the URL of the new order. `replacedPem` is the chain that it renews. */
  createOrder(host: string, replacedPem?: string): Promise<string>;
  readOrder(url: string, type: ChallengeType): Promise<OrderState>;
  /** Asks the CA to validate a challenge. */
  respond(challengeUrl: string): Promise<void>;
  finalize(finalizeUrl: string, host: string, keyPem: string): Promise<void>;
  /** Returns the chain in PEM. */
  download(certificateUrl: string): Promise<string>;
}

/** The settings of one attempt, and the signal that cancels its I/O. */
export interface NetworkContext {
  readonly settings: CertificateSettings;
  readonly signal: AbortSignal;
}

/** All requests to servers outside the cluster. */
export interface CertificateNetwork {
  /** Looks up the account of a key, and registers it if the CA does not know it. */
  openAccount(keyPem: string, context: NetworkContext): Promise<AcmeAccount>;
  /** Returns undefined if the CA offers no renewal information. */
  renewalInfo(chainPem: string, context: NetworkContext): Promise<RenewalInfo | undefined>;
  /** Requests a random HTTP-01 token from each address of a host. Rejects if the DNS lookup fails. */
  probe(host: string, thumbprint: string, context: NetworkContext): Promise<Probe[]>;
  /** Returns the name for the TXT record of a host's DNS-01 challenge, after following CNAME records. */
  challengeName(host: string, context: NetworkContext): Promise<string>;
  updateRecord(
    action: 'present' | 'cleanup',
    record: ChallengeRecord,
    context: NetworkContext,
  ): Promise<void>;
  /** Reads the records of the test domain. @throws SwarmError `failed_precondition` with the reason and the remedy. */
  testDnsApi(provider: Extract<DnsProvider, { type: 'api' }>, context: NetworkContext): Promise<void>;
  /** Whether all DNS servers return the record. */
  isPublished(record: ChallengeRecord, context: NetworkContext): Promise<boolean>;
}

/** Key generation and X.509. */
export interface CertificateCrypto {
  createKey(): string;
  /** Returns the JWK thumbprint of a key (RFC 7638). */
  thumbprintOf(keyPem: string): string;
  createInternalCa(clusterId: string, nowMs: number): Promise<RootCa>;
  issueInternal(root: RootCa, host: string, nowMs: number): Promise<CertificateBundle>;
  /** Validates and normalises a chain and its key. */
  readBundle(pem: Pick<CertificateBundle, 'chainPem' | 'keyPem'>, nowMs: number): CertificateBundle;
}

export interface CertificatePorts extends ControllerPorts, ChangesState, WatchesState {
  readonly newId: () => string;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  readonly network: Omit<CertificateNetwork, 'testDnsApi'>;
  readonly crypto: CertificateCrypto;
}
