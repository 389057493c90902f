'use client';

import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { useRow } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { CopyId } from '../../ui/controls/copy.tsx';
import { Bytes, RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Banner, Fact, FactsPanel, Panel } from '../../ui/layout/panel.tsx';
import { AddressCell } from '../domains/address-cell.tsx';
import { ContainerOwner } from './container-owner.tsx';

/** Shows a container's details, resource usage, networks, ports and mounts. */
export function ContainerFacts({ container }: { readonly container: ContainerView }) {
  const t = useTranslations('containers');
  const duration = useDuration();
  const { id, image, command, error, startedAtMs, finishedAtMs, memoryBytes, cpuSecondsTotal } = container;
  const labels = Object.entries(container.labels);
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      {error === undefined ? null : (
        <Banner tone="bad">
          <p className="font-semibold">{t('notStarted')}</p>
          <p className="break-words">{error}</p>
        </Banner>
      )}
      {container.task === undefined ? null : (
        <Banner tone="off">{t('ofService', { service: container.task.serviceName })}</Banner>
      )}
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <FactsPanel title={t('overview')}>
          <Fact name={t('id')}>
            <CopyId id={id} shown={id.slice(0, 12)} />
          </Fact>
          <Fact name={t('owner')}>
            <ContainerOwner container={container} />
          </Fact>
          <Fact name={t('image')}>
            <code className="break-all">{image}</code>
          </Fact>
          <Fact name={t('command')}>
            <code className="wrap-anywhere">{command.join(' ')}</code>
          </Fact>
          <Fact name={t('created')}>
            <RelTime atMs={container.createdAtMs} />
          </Fact>
          {startedAtMs === undefined ? null : (
            <Fact name={t('started')}>
              <RelTime atMs={startedAtMs} />
            </Fact>
          )}
          {container.state !== 'exited' || finishedAtMs === undefined ? null : (
            <Fact name={t('exited')}>
              <RelTime atMs={finishedAtMs} /> {t('withCode', { code: container.exitCode })}
            </Fact>
          )}
          {memoryBytes === undefined ? null : (
            <Fact name={t('memory')}>
              <Bytes value={memoryBytes} />
            </Fact>
          )}
          {cpuSecondsTotal === undefined ? null : (
            <Fact name={t('cpuTime')}>{duration(cpuSecondsTotal * 1_000)}</Fact>
          )}
        </FactsPanel>
        <div className="space-y-4">
          <ConnectionsPanel container={container} />
          {labels.length === 0 ? null : (
            <Panel title={t('labels')}>
              <ul className="mono space-y-0.5 wrap-anywhere">
                {labels.map(([key, value]) => (
                  <li key={key}>
                    {key}
                    <wbr />
                    <span className="text-muted">={value}</span>
                  </li>
                ))}
              </ul>
            </Panel>
          )}
        </div>
      </div>
    </div>
  );
}

function ConnectionsPanel({ container }: { readonly container: ContainerView }) {
  const t = useTranslations('containers');
  const { networks, ports, mounts, nodeId, task } = container;
  const service = useRow('services', task?.serviceId);
  // Ingress ports belong to the service, so the container does not report them.
  const hasIngress = service?.endpoint?.ports.some(({ publishMode }) => publishMode !== 'host') === true;
  return (
    <FactsPanel title={t('connections')}>
      <Fact name={t('networks')}>{networks.length === 0 ? t('none') : networks.join(', ')}</Fact>
      {hasIngress ? (
        <Fact name={t('servicePorts')}>
          <AddressCell services={[service]} domainsOf={() => []} />
        </Fact>
      ) : null}
      <Fact name={t(hasIngress ? 'hostPorts' : 'ports')}>
        {ports.length === 0 ? (
          t('none')
        ) : (
          <ul className="mono">
            {ports.map(({ hostIp, publishedPort, targetPort, protocol }) => (
              <li key={`${hostIp} ${String(publishedPort)} ${String(targetPort)} ${protocol}`}>
                {hostIp === '' ? '' : `${hostIp}:`}
                {publishedPort} → {targetPort}/{protocol}
              </li>
            ))}
          </ul>
        )}
      </Fact>
      <Fact name={t('mounts')}>
        {mounts.length === 0 ? (
          t('none')
        ) : (
          <ul className="mono space-y-0.5 break-all">
            {mounts.map(({ type, source, target, isReadOnly }) => (
              <li key={target}>
                {type === 'volume' ? (
                  <EntityLink href={routes.volume({ name: source, node: nodeId })}>{source}</EntityLink>
                ) : type === 'bind' ? (
                  source
                ) : (
                  'tmpfs'
                )}{' '}
                → {target}
                {isReadOnly ? <span className="text-muted"> {t('readOnly')}</span> : null}
              </li>
            ))}
          </ul>
        )}
      </Fact>
    </FactsPanel>
  );
}
