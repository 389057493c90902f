'use client';

import { useTranslations } from 'use-intl';

import { formatHost } from '@skep/kernel/host-port';

import { splitImage, type ServiceRow } from '../../live/rows.ts';
import { Tooltip } from '../../ui/popups/tooltip.tsx';
import { consoleHosts, portLink, type Port } from './port-links.ts';

/**
 * Shortens an image reference by eliding the registry host, then the middle. Keeps the tag. A `suffix` that is shown
 * after the name takes precedence over the host, but not over the rest.
 */
export function middleEllipsis(full: string, max: number, suffix = ''): string {
  if (full.length + suffix.length <= max) {
    return full;
  }
  const text = full.replace(/^[^/]*[.:][^/]*\//, '…/');
  if (text.length <= max) {
    return text;
  }
  const tail = Math.ceil((max - 1) * 0.6);
  return `${text.slice(0, max - 1 - tail)}…${text.slice(-tail)}`;
}

export function ImageName({ image, max = 34 }: { readonly image: string; readonly max?: number }) {
  const { name, digest } = splitImage(image);
  const suffix = digest === undefined ? '' : ` ${digest}`;
  return (
    <Tooltip text={<code>{image}</code>}>
      <span className="mono whitespace-nowrap">
        {middleEllipsis(name, max, suffix)}
        {digest === undefined ? null : <span className="text-muted">{suffix}</span>}
      </span>
    </Tooltip>
  );
}

/** Replaces the task count of a sleeping service or stack, which would read as an outage. */
export function OnDemand() {
  const t = useTranslations('services');
  return <span className="whitespace-nowrap text-muted">{t('onDemand')}</span>;
}

interface PortsCellProps {
  readonly service: ServiceRow;
  /** The number of ports shown. The rest appear as a count with a tooltip. */
  readonly max?: number;
}

function portText(port: Port): string {
  const published = port.publishedPort ?? 0;
  return `${formatHost(port.hostIp ?? '')}${published === 0 ? '' : `:${String(published)}`}→${String(port.targetPort)}${port.protocol === 'tcp' ? '' : `/${port.protocol}`}`;
}

/** Shows published ports. Ingress TCP ports link to the host that serves the console. */
export function PortsCell({ service, max = 3 }: PortsCellProps) {
  const ports = service.endpoint?.ports ?? service.spec.endpoint?.ports ?? [];
  return (
    <span className="mono flex gap-2 whitespace-nowrap">
      {ports.slice(0, max).map((port) => {
        const published = port.publishedPort ?? 0;
        const key = `${port.hostIp ?? ''}-${String(published)}-${String(port.targetPort)}-${port.protocol}`;
        const text = portText(port);
        const { url } = portLink(port, consoleHosts());
        return url !== undefined ? (
          <a key={key} href={url} target="_blank" rel="noreferrer" className="link">
            {text}
          </a>
        ) : (
          <span key={key}>{text}</span>
        );
      })}
      {ports.length > max ? (
        <Tooltip text={<code>{ports.slice(max).map(portText).join(' ')}</code>}>
          <span className="text-muted">+{ports.length - max}</span>
        </Tooltip>
      ) : null}
    </span>
  );
}
