'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ResourceProposal, UsageProposal } from '@skep/contract';

import { bytesText, cpusText } from '../../edit/changes/value-text.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Bytes, Cpus } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

type Amount = (value: number) => ReactNode;

const asCpus: Amount = (value) => <Cpus nanos={value * 1e9} />;
const asBytes: Amount = (value) => <Bytes value={value} />;

/** Banner that recommends reservations and limits, and links to the edit form with these values. */
export function Recommendation({
  name,
  proposal,
}: {
  readonly name: string;
  readonly proposal: UsageProposal;
}) {
  const t = useTranslations('usage');
  const { cpus, memoryBytes } = proposal;
  const cpuValue = (value: number | undefined) => cpusText(value === undefined ? undefined : value * 1e9);
  return (
    <Banner
      tone="go"
      actions={
        <LinkButton
          href={routes.deploy({
            service: name,
            part: 'resources',
            cpuReserved: cpuValue(cpus?.reservation?.recommended),
            cpuLimit: cpuValue(cpus?.limit?.recommended),
            memoryReserved: bytesText(memoryBytes?.reservation?.recommended),
            memoryLimit: bytesText(memoryBytes?.limit?.recommended),
          })}
        >
          {t('useInForm')}
        </LinkButton>
      }
    >
      <p className="font-semibold">{t('recommendation')}</p>
      <ul>
        {cpus === undefined ? null : <Reason name={t('used.cpu')} proposal={cpus} amount={asCpus} />}
        {memoryBytes === undefined ? null : (
          <Reason name={t('used.memory')} proposal={memoryBytes} amount={asBytes} />
        )}
      </ul>
    </Banner>
  );
}

interface ReasonProps {
  readonly name: string;
  readonly proposal: ResourceProposal;
  readonly amount: Amount;
}

function Reason({ name, proposal, amount }: ReasonProps) {
  const t = useTranslations('usage');
  const { p95, peak, reservation, limit } = proposal;
  return (
    <li>
      {t.rich('recommendationReason', { name, usual: () => amount(p95), peak: () => amount(peak) })}{' '}
      {reservation === undefined
        ? null
        : t.rich('recommendedReservation', {
            now: () => amount(reservation.current ?? 0),
            proposed: () => amount(reservation.recommended),
          })}{' '}
      {limit === undefined
        ? null
        : t.rich('recommendedLimit', {
            now: () => amount(limit.current ?? 0),
            proposed: () => amount(limit.recommended),
          })}
    </li>
  );
}
