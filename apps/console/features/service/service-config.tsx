'use client';

import { useRouter } from 'next/navigation';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { formatHost } from '@skep/kernel/host-port';
import { hasPeerDiscovery } from '@skep/model/peer-discovery';
import { isSidecar } from '@skep/model/sidecar';

import { MountFacts, EmptyFact } from '../../components/cluster/spec-facts.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { MaskedValue } from '../../ui/controls/masked-value.tsx';
import { MASK, Masked } from '../../ui/controls/masked.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, FactsPanel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import { NetworkNames } from './network-names.tsx';

export function ServiceConfig({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  const duration = useDuration();
  const { spec } = service;
  const { name } = spec;
  const { container } = spec.task;
  return (
    <div className="grid items-start gap-4 px-4 py-4 sm:px-6 lg:grid-cols-2">
      <Section service={name} section="command">
        <Fact name={t('image')}>
          <code>{container.image}</code>
        </Fact>
        <Fact name={t('entrypoint')}>
          <CommandLine words={container.command} />
        </Fact>
        <Fact name={t('arguments')}>
          <CommandLine words={container.args} />
        </Fact>
        <Fact name={t('user')}>{container.user ?? <FromImage />}</Fact>
        <Fact name={t('directory')}>{container.dir ?? <FromImage />}</Fact>
        <Fact name={t('stopGrace')}>{duration((container.stopGracePeriodNs ?? 10e9) / 1e6)}</Fact>
      </Section>
      <Section service={name} section="ports">
        {(spec.endpoint?.ports ?? []).length === 0 ? (
          <Fact name={t('publishedPorts')}>
            <span className="text-muted">{t('none')}</span>
          </Fact>
        ) : null}
        {(spec.endpoint?.ports ?? []).map((port) => (
          <Fact
            key={`${port.hostIp ?? ''} ${String(port.publishedPort)} ${String(port.targetPort)} ${port.protocol}`}
            name={
              <code>
                {port.hostIp === undefined ? '' : `${formatHost(port.hostIp)}:`}
                {port.publishedPort ?? t('anyPort')}
              </code>
            }
          >
            <code>
              {port.targetPort}/{port.protocol}
            </code>{' '}
            <span className="text-muted">{t(`publish.${port.publishMode}`)}</span>
          </Fact>
        ))}
        <Fact name={t('networks')}>
          <NetworkNames spec={spec} />
        </Fact>
        <SlotNames spec={spec} />
      </Section>
      <HealthSection name={name} health={container.healthcheck} />
      <StorageSections name={name} container={container} />
      <Section service={name} section="labels">
        {Object.keys(spec.labels ?? {}).length === 0 ? <EmptyFact /> : null}
        {Object.entries(spec.labels ?? {}).map(([key, value]) => (
          <Fact key={key} name={<code className="break-all">{key}</code>}>
            <MaskedValue name={key} value={value} />
          </Fact>
        ))}
      </Section>
    </div>
  );
}

/** The sections that the service form collapses unless its URL names them. */
const FORM_PARTS = ['command', 'health', 'storage'] as const;

interface SectionProps {
  readonly service: string;
  readonly section: 'command' | 'ports' | 'health' | 'storage' | 'configs' | 'labels';
  readonly children: ReactNode;
}

/** A group of settings, with a button that opens the service form. */
function Section({ service, section, children }: SectionProps) {
  const t = useTranslations('service');
  const s = useTranslations('services');
  const router = useRouter();
  const blocked = useBlocked('service.write');
  const part = FORM_PARTS.find((each) => each === section);
  const title = t(`sections.${section}`);
  return (
    <FactsPanel
      title={title}
      actions={
        <Button
          tone="ghost"
          aria-label={t('editSection', { section: title })}
          blocked={blocked}
          onClick={() => router.push(routes.deploy(part === undefined ? { service } : { service, part }))}
        >
          {s('edit')}
        </Button>
      }
    >
      {children}
    </FactsPanel>
  );
}

function CommandLine({ words }: { readonly words: readonly string[] | undefined }) {
  const t = useTranslations('service');
  if (words?.includes(MASK) === true) {
    return <Masked />;
  }
  return words === undefined || words.length === 0 ? (
    <FromImage />
  ) : (
    <MaskedValue
      name={t('sections.command')}
      value={words.map((word) => (/\s/.test(word) ? JSON.stringify(word) : word)).join(' ')}
    />
  );
}

function FromImage() {
  const t = useTranslations('service');
  return <span className="text-muted">{t('fromImage')}</span>;
}

type Container = ServiceRow['spec']['task']['container'];

/** The DNS names of the slots. Only overlay networks have them. */
function SlotNames({ spec }: Pick<ServiceRow, 'spec'>) {
  const t = useTranslations('service');
  const [network] = spec.task.networks ?? [];
  if (network === undefined || network.target === 'host' || network.target === 'none' || isSidecar(spec)) {
    return null;
  }
  const name = network.aliases?.[0] ?? spec.name;
  const replicas = spec.mode.type === 'replicated' ? spec.mode.replicas : 0;
  const range = replicas > 1 ? `1.${name} … ${String(replicas)}.${name}` : `1.${name}`;
  return (
    <Fact name={t('slotNames')}>
      <code>{spec.mode.type.startsWith('global') ? `NODE.${name}` : range}</code>{' '}
      <span className="text-muted">{t(hasPeerDiscovery(spec) ? 'resolvesStarting' : 'resolvesHealthy')}</span>
    </Fact>
  );
}

function HealthSection({
  name,
  health,
}: {
  readonly name: string;
  readonly health: Container['healthcheck'];
}) {
  const t = useTranslations('service');
  const duration = useDuration();
  return (
    <Section service={name} section="health">
      {health?.test === undefined || health.test.length === 0 ? (
        <Fact name={t('test')}>
          <FromImage />
        </Fact>
      ) : (
        <>
          <Fact name={t('test')}>
            <CommandLine words={health.test} />
          </Fact>
          <Fact name={t('interval')}>{duration((health.intervalNs ?? 30e9) / 1e6)}</Fact>
          <Fact name={t('timeout')}>{duration((health.timeoutNs ?? 30e9) / 1e6)}</Fact>
          <Fact name={t('retries')}>{health.retries ?? 3}</Fact>
        </>
      )}
    </Section>
  );
}

function StorageSections({ name, container }: { readonly name: string; readonly container: Container }) {
  const t = useTranslations('service');
  return (
    <>
      <Section service={name} section="storage">
        {(container.mounts ?? []).length === 0 ? <EmptyFact /> : null}
        <MountFacts mounts={container.mounts} />
      </Section>
      <Section service={name} section="configs">
        {(container.configs ?? []).length === 0 ? <EmptyFact /> : null}
        {(container.configs ?? []).map((config) => (
          <Fact key={config.configId} name={t('config')}>
            <code>{config.configName}</code> → <code>{config.file.name}</code>
          </Fact>
        ))}
      </Section>
    </>
  );
}
