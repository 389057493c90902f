import { defined, ok } from '@skep/kernel';
import type { PortConfig } from '@skep/model';

import type { DocumentPath, Report } from '../diagnostics/diagnostics.ts';
import { limitedAt } from '../diagnostics/limit-finding.ts';
import type { ComposeService, LongPort } from '../shape/compose-file.ts';
import { VALUE_SIZE } from '../text/limits.ts';
import { parseShortPort, publishingOn } from './short-syntax.ts';
import { lastOfEach, type StackContext } from './stack-context.ts';

const PORT_MAX = 65_535;

export function toPorts(
  service: ComposeService,
  path: DocumentPath,
  { report, budget }: StackContext,
): PortConfig[] {
  const targets = new Map<string, number>();
  const ports = (service.ports ?? []).flatMap((entry, index): PortConfig[] => {
    const at = [...path, 'ports', index];
    const port = withOnePublishedPort(entry, at, report);
    const reject = (message: string, step?: string): PortConfig[] => {
      report({ severity: 'error', path: step === undefined ? at : [...at, step], message });
      return [];
    };
    const parsed = typeof port === 'string' ? parseShortPort(port) : ok(toLongPort(port, reject));
    if (!parsed.ok) {
      return reject(parsed.error.message);
    }
    // Each port of a range becomes an object with four fields.
    limitedAt({ path: at }, () => budget.spend(4 * VALUE_SIZE * parsed.value.length));
    for (const config of parsed.value.filter(({ publishedPort = 0 }) => publishedPort !== 0)) {
      const target = targets.get(listenerOf(config)) ?? config.targetPort;
      if (target !== config.targetPort) {
        return reject(
          `port ${String(config.publishedPort)}/${config.protocol} is already published for target ${String(target)}; choose another port`,
        );
      }
      targets.set(listenerOf(config), target);
    }
    return parsed.value;
  });
  return lastOfEach(ports, (port) => `${listenerOf(port)} ${String(port.targetPort)}`);
}

const listenerOf = ({ hostIp = '', publishedPort = 0, protocol }: PortConfig): string =>
  `${hostIp}:${String(publishedPort)}/${protocol}`;

/** For `8000-8010:80` Docker picks a free port for each container. A service has one port for all its tasks. */
function withOnePublishedPort(
  port: string | LongPort,
  path: DocumentPath,
  report: Report,
): string | LongPort {
  const match =
    typeof port === 'string'
      ? /(?<=^|:)(\d+)-(\d+)(?=:\d+(?:\/|$))/.exec(port)
      : /^(\d+)-(\d+)$/.exec(port.published ?? '');
  const [range, first = '', last] = match ?? [];
  if (range === undefined || Number(first) > Number(last) || Number(last) > PORT_MAX) {
    return port;
  }
  report({
    severity: 'warning',
    path,
    message: `only port ${first} of the range ${range} is published, for all replicas; write a single port`,
  });
  return typeof port === 'string' ? port.replace(range, first) : { ...port, published: first };
}

function toLongPort(port: LongPort, reject: (message: string, step?: string) => PortConfig[]): PortConfig[] {
  const { target } = port;
  if (target === undefined) {
    return reject('target is required; set it to the container port');
  }
  if (target < 1 || target > PORT_MAX) {
    return reject(`${String(target)} is not a port from 1 to 65535`, 'target');
  }
  const published =
    port.published === undefined || port.published === '' ? undefined : Number(port.published);
  if (published !== undefined && (!Number.isInteger(published) || published < 0 || published > PORT_MAX)) {
    return reject(`"${String(port.published)}" is not a port from 1 to 65535`, 'published');
  }
  const publishing = publishingOn(port.host_ip ?? '');
  if (publishing === undefined) {
    return reject(`"${port.host_ip ?? ''}" is not a valid IP address, such as 127.0.0.1`, 'host_ip');
  }
  return [
    defined({
      name: port.name,
      protocol: port.protocol ?? 'tcp',
      targetPort: target,
      publishedPort: published,
      // Tools that normalize a Compose file write `mode: ingress` even with a host IP.
      publishMode: publishing.hostIp === undefined ? (port.mode ?? 'ingress') : 'host',
      hostIp: publishing.hostIp,
    }),
  ];
}
