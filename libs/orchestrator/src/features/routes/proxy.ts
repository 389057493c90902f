import { defined, formatBytes, type Result } from '@skep/kernel';
import {
  certificateChooser,
  domainClaimsOf,
  isProxyNode,
  proxySettingsOf,
  type Cluster,
  type ProxySettings,
  type ServiceSpec,
} from '@skep/model';
import { isWildcardHost, parseHostName } from '@skep/model/domain-name';
import { PROXY_HEADER_BYTES } from '@skep/model/proxy-limits';
import { parseNetwork } from '@skep/model/route-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { specsHoldingPorts } from '../../core/revisions/revisions.ts';
import { assertListenPortNotReserved } from '../networks/reserved-ports.ts';
import { listedRouteOwnersOf } from './route-owners.ts';
import { proxyPortConflict, proxyPortPublishedBy } from './service-routes.ts';

/** An absent setting keeps its value, and null removes it. */
export interface ProxyPatch {
  readonly httpPort?: number | undefined;
  readonly httpsPort?: number | undefined;
  readonly trustedProxies?: readonly string[] | undefined;
  readonly proxyProtocolFrom?: readonly string[] | undefined;
  readonly defaultCertificate?: string | null | undefined;
  readonly maxHeaderBytes?: number | null | undefined;
  readonly preferHttp2?: boolean | undefined;
  readonly nodeLabel?: string | null | undefined;
  readonly consoleDomain?: string | null | undefined;
}

/** @throws SwarmError `invalid_argument` with the field. */
export function updateProxy(tx: WriteTx, patch: ProxyPatch): Cluster {
  const cluster = requireCluster(tx);
  const before = proxySettingsOf(cluster);
  const { nodeLabel = before.nodeLabel, consoleDomain = before.consoleDomain } = patch;
  const proxy = defined<ProxySettings>({
    httpPort: patch.httpPort ?? before.httpPort,
    httpsPort: patch.httpsPort ?? before.httpsPort,
    trustedProxies: checkedNetworks(patch.trustedProxies ?? before.trustedProxies, 'trustedProxies'),
    ...gatedSettings(tx, before, patch),
    nodeLabel: nodeLabel ?? undefined,
    consoleDomain: typeof consoleDomain === 'string' ? checkedConsoleDomain(tx, consoleDomain) : undefined,
  });
  if (proxy.httpPort === proxy.httpsPort) {
    throw invalidField(
      'httpsPort',
      `HTTP and HTTPS cannot both use port ${String(proxy.httpPort)}; change one`,
    );
  }
  if (proxy.nodeLabel !== before.nodeLabel && !tx.list('node').some((node) => isProxyNode(proxy, node))) {
    throw invalidField(
      'nodeLabel',
      `no node has the label ${JSON.stringify(proxy.nodeLabel)}, so no domain would be served; add it first with "swarm node update --label-add"`,
    );
  }
  for (const field of (['httpPort', 'httpsPort'] as const).filter((name) => proxy[name] !== before[name])) {
    assertListenPortNotReserved(tx, field, proxy[field]);
  }
  const listening = listedRouteOwnersOf(tx).length > 0 ? before : undefined;
  const updated = tx.update('cluster', { ...cluster, proxy });
  assertPortsFree(tx, proxy, listening);
  return updated;
}

function gatedSettings(
  tx: ReadTx,
  before: ProxySettings,
  patch: ProxyPatch,
): Pick<ProxySettings, 'proxyProtocolFrom' | 'defaultCertificate' | 'maxHeaderBytes' | 'preferHttp2'> {
  const {
    proxyProtocolFrom = before.proxyProtocolFrom ?? [],
    defaultCertificate,
    maxHeaderBytes = before.maxHeaderBytes,
    preferHttp2 = before.preferHttp2,
  } = patch;
  return {
    proxyProtocolFrom:
      proxyProtocolFrom.length === 0 ? undefined : checkedNetworks(proxyProtocolFrom, 'proxyProtocolFrom'),
    defaultCertificate:
      defaultCertificate === undefined
        ? before.defaultCertificate
        : checkedCertificateHost(tx, defaultCertificate),
    maxHeaderBytes: checkedHeaderBytes(maxHeaderBytes ?? PROXY_HEADER_BYTES.default),
    preferHttp2: preferHttp2 === true || undefined,
  };
}

function checkedNetworks(texts: readonly string[], field: keyof ProxyPatch): string[] {
  return texts.map((text, index) => valueOf(parseNetwork(text), `${field}[${String(index)}]`));
}

function checkedCertificateHost(tx: ReadTx, text: string | null): string | undefined {
  const host = text === null ? undefined : valueOf(parseHostName(text), 'defaultCertificate');
  if (host !== undefined && certificateChooser(tx.list('certificate'))(host) === undefined) {
    throw invalidField(
      'defaultCertificate',
      `no issued or uploaded certificate covers ${host}; use a host name from "swarm certificate ls"`,
    );
  }
  return host;
}

function checkedHeaderBytes(bytes: number): number | undefined {
  const { min, max } = PROXY_HEADER_BYTES;
  if (bytes < min || bytes > max) {
    throw invalidField(
      'maxHeaderBytes',
      `a header size of ${formatBytes(bytes)} is out of range; use ${formatBytes(min)} to ${formatBytes(max)}`,
    );
  }
  return bytes === PROXY_HEADER_BYTES.default ? undefined : bytes;
}

function valueOf<T>(result: Result<T>, path: string): T {
  if (!result.ok) {
    throw invalidField(path, result.error.message);
  }
  return result.value;
}

/** The console needs the entire host, because a service on the same origin could act as any user who is signed in. */
function checkedConsoleDomain(tx: ReadTx, text: string): string {
  const host = valueOf(parseHostName(text), 'consoleDomain');
  if (isWildcardHost(host)) {
    throw invalidField(
      'consoleDomain',
      'the console cannot have a wildcard domain; use one such as skep.example.com',
    );
  }
  const user = domainClaimsOf(listedRouteOwnersOf(tx)).find(
    (claim) => claim.host === host && claim.owner.service,
  );
  if (user?.owner.service !== undefined) {
    const message = `${host} is already a domain of service ${user.owner.service.spec.name}; use another host name`;
    throw invalidField('consoleDomain', message, 'in_use');
  }
  return host;
}

/** Omits the ports that the proxy took before a release failed. The last good revision has already lost them. */
function withoutTakenPorts(spec: ServiceSpec, listening: ProxySettings | undefined): ServiceSpec {
  const ports = spec.endpoint?.ports?.filter(
    (port) =>
      listening === undefined ||
      proxyPortPublishedBy({ ...spec, endpoint: { ports: [port] } }, listening) === undefined,
  );
  return { ...spec, endpoint: { ports } };
}

function assertPortsFree(tx: ReadTx, settings: ProxySettings, listening: ProxySettings | undefined): void {
  const services = listedRouteOwnersOf(tx).length > 0 ? tx.list('service') : [];
  for (const spec of services
    .filter(({ pendingDelete }) => pendingDelete !== true)
    .flatMap((service) => [
      service.spec,
      ...specsHoldingPorts(service).map((held) => withoutTakenPorts(held, listening)),
    ])) {
    const port = proxyPortPublishedBy(spec, settings);
    if (port !== undefined) {
      throw proxyPortConflict(port === settings.httpPort ? 'httpPort' : 'httpsPort', spec.name, port);
    }
  }
}
