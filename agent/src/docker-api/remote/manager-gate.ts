import {
  CERTIFICATE_SCHEME,
  CLIENT_ADDRESS_HEADER,
  DOCKER_GATE_PATHS,
  fromProblem,
  DockerGrant,
  DockerServerSettings,
  FILTERS_PROJECTS_HEADER,
  parseMessage,
  type DockerAccessRequest,
} from '@skep/contract';
import { defined, tryParseJson } from '@skep/kernel';
import { z } from 'zod';

import type { LocalManager, SwarmApi } from '../swarm/swarm-api.ts';

/** Bounds how long a revocation can go unnoticed while the manager hangs. */
const TIMEOUT_MS = 10_000;

/** A client whose certificate the TLS handshake has verified. */
export interface Peer {
  /** The SHA-256 of the certificate, in hexadecimal. */
  readonly sha256: string;
  readonly address: string;
}

const SettingsResponse = z.object({ settings: DockerServerSettings.optional() });
const CertificateResponse = z.object({ certificatePem: z.string() });

type HeaderMap = Readonly<Record<string, string>>;

const AS_AGENT: HeaderMap = { [CLIENT_ADDRESS_HEADER]: 'swarmd' };

function credentialsOf({ sha256, address }: Peer): HeaderMap {
  return { authorization: `${CERTIFICATE_SCHEME} ${sha256}`, [CLIENT_ADDRESS_HEADER]: address };
}

/** Client of the local manager's internal API for the Docker API listener. */
export class ManagerGate {
  readonly #manager: Pick<LocalManager, 'transport' | 'withCredentials'>;

  constructor(manager: Pick<LocalManager, 'transport' | 'withCredentials'>) {
    this.#manager = manager;
  }

  /** Returns undefined while the listener is disabled. */
  async settings(): Promise<DockerServerSettings | undefined> {
    return (await this.#call(SettingsResponse, DOCKER_GATE_PATHS.settings, AS_AGENT)).settings;
  }

  async signServerKey(publicKeyPem: string): Promise<string> {
    const path = DOCKER_GATE_PATHS.certificate;
    return (await this.#call(CertificateResponse, path, AS_AGENT, { publicKeyPem })).certificatePem;
  }

  /** @throws SwarmError `unauthenticated`, `permission_denied` or `unavailable`. */
  authorize(peer: Peer, request: DockerAccessRequest): Promise<DockerGrant> {
    const headers = { ...credentialsOf(peer), [FILTERS_PROJECTS_HEADER]: '1' };
    return this.#call(DockerGrant, DOCKER_GATE_PATHS.authorize, headers, request);
  }

  /** Returns a REST client with the permissions of the peer. */
  swarmOf(peer: Peer): SwarmApi {
    return this.#manager.withCredentials(credentialsOf(peer));
  }

  async #call<T>(schema: z.ZodType<T>, path: string, headers: HeaderMap, body?: object): Promise<T> {
    const response = await this.#manager.transport(
      defined({
        method: body === undefined ? ('GET' as const) : ('POST' as const),
        path,
        headers,
        body: body === undefined ? undefined : JSON.stringify(body),
        signal: AbortSignal.timeout(TIMEOUT_MS),
      }),
    );
    if (response.status > 299) {
      throw fromProblem(response.status, tryParseJson(response.body));
    }
    return parseMessage(schema, response.body, 'response from the manager');
  }
}
