'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { PruneItem } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { MissingBanner } from '../../components/cluster/missing-nodes.tsx';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { ConfirmDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Bytes } from '../../ui/format/quantity.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { NodeFailures } from './node-results.tsx';
import { KINDS, groupPlan, toBatches, type PruneGroup } from './prune-plan.ts';

type Kind = PruneItem['kind'];
type Results = Parameters<typeof NodeFailures>[0]['results'];

const SHOWN_MAX = 200;

interface PruneDialogProps {
  readonly kind: Kind;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/**
 * Dialog that lists unused resources and the space they hold. It removes only the listed ones that are still unused.
 */
export function PruneDialog({ kind, onClose, onDone }: PruneDialogProps) {
  const t = useTranslations('hosts');
  const c = useTranslations('common');
  const [kinds, setKinds] = useState<readonly Kind[]>([kind]);
  const [withNamed, setWithNamed] = useState(false);
  const [withLocal, setWithLocal] = useState(false);
  const [results, setResults] = useState<Results>();
  const isNamed = withNamed && kinds.includes('volume');
  const plan = useQuery(
    kinds.length === 0 ? undefined : `${kinds.join()} ${String(isNamed)} ${String(withLocal)}`,
    (signal) =>
      call('planPrune', {
        query: { kind: [...kinds], keepLocalImages: !withLocal, ...(isNamed ? { named: true } : {}) },
        signal,
      }),
  );
  const items = plan.isLoading || kinds.length === 0 ? [] : (plan.data?.items ?? []);
  const forbidden = {
    container: useBlocked('container.write'),
    image: useBlocked('image.write'),
    volume: useBlocked('volume.write'),
    buildCache: useBlocked('image.write'),
    logs: useBlocked('container.write'),
  };
  const blocked = kinds.map((each) => forbidden[each]).find((reason) => reason !== undefined);
  // Named volumes probably hold data, so their removal needs a typed confirmation.
  const [typed, setTyped] = useState('');
  const namedCount = isNamed ? items.filter((item) => item.kind === 'volume').length : 0;
  const unconfirmed =
    namedCount > 0 && typed.trim() !== String(namedCount) ? t('confirmCountRequired') : undefined;
  const action = useMutation(async () => {
    const names = new Map(items.map((item) => [`${item.nodeId} ${item.id}`, item.name]));
    const done: (Results[number] & { readonly id: string })[] = [];
    try {
      for (const batch of toBatches(items)) {
        const response = await call('pruneHosts', {
          body: {
            items: batch.map(({ kind: each, nodeId, id }) => ({ kind: each, nodeId, id })),
            force: withLocal,
          },
        });
        done.push(...response.items);
      }
    } finally {
      // Report the earlier batches even if a later request fails.
      setTyped('');
      setResults(
        done.map((result) => ({ ...result, about: names.get(`${result.nodeId} ${result.id}`) ?? result.id })),
      );
      onDone();
      plan.reload();
    }
  });
  return (
    <ConfirmDialog
      width="wide"
      title={t('pruneTitle')}
      description={t('pruneText')}
      confirm={t('removeAll', { count: items.length })}
      cancel={c('close')}
      tone="danger"
      blocked={blocked ?? (items.length === 0 ? t('nothingToPrune') : unconfirmed)}
      busy={action.isBusy}
      isSubmitted={action.isBusy || results !== undefined}
      onConfirm={() => void action.run()}
      onClose={onClose}
    >
      <div className="space-y-4">
        <fieldset className="flex flex-wrap gap-x-6 gap-y-2">
          <legend className="sr-only">{t('kinds')}</legend>
          {KINDS.map((each) => (
            <Checkbox
              key={each}
              label={t(`kind.${each}`)}
              checked={kinds.includes(each)}
              onChange={(isOn) =>
                setKinds(KINDS.filter((other) => (other === each ? isOn : kinds.includes(other))))
              }
            />
          ))}
        </fieldset>
        {kinds.includes('image') ? (
          <Checkbox
            label={t('localImages')}
            hint={t('localImagesHint')}
            checked={withLocal}
            onChange={setWithLocal}
          />
        ) : null}
        {kinds.includes('volume') ? (
          <Checkbox label={t('named')} hint={t('namedHint')} checked={withNamed} onChange={setWithNamed} />
        ) : null}
        <InlineProblem error={action.error ?? plan.error} />
        <Outcome results={results} />
        {plan.isLoading ? <Loading rows={3} /> : null}
        {plan.isLoading || plan.data === undefined || kinds.length === 0 ? null : (
          <MissingBanner missing={plan.data.missing} />
        )}
        {!plan.isLoading && plan.data !== undefined && items.length === 0 ? (
          <p className="text-muted">{t('nothingToPrune')}</p>
        ) : null}
        {groupPlan(items).map((group) => (
          <Group key={group.kind} group={group} />
        ))}
        {namedCount === 0 ? null : (
          <TextField
            label={t.rich('confirmCount', { count: namedCount, code: (chunks) => <code>{chunks}</code> })}
            hint={t('confirmCountHint')}
            mono
            inputMode="numeric"
            className="max-w-32"
            value={typed}
            onChange={setTyped}
          />
        )}
      </div>
    </ConfirmDialog>
  );
}

function Outcome({ results = [] }: { readonly results: Results | undefined }) {
  const t = useTranslations('hosts');
  const removedCount = results.filter(({ error }) => error === undefined).length;
  return (
    <>
      {removedCount === 0 ? null : <p role="status">{t('removed', { count: removedCount })}</p>}
      <NodeFailures results={results} />
    </>
  );
}

function Group({ group: { kind, items, freesBytes } }: { readonly group: PruneGroup }) {
  const t = useTranslations('hosts');
  return (
    <section aria-label={t(`kind.${kind}`)}>
      <h3 className="flex justify-between border-b border-line pb-1 font-semibold">
        {t(`kind.${kind}`)} ({items.length}){kind === 'container' ? null : <Bytes value={freesBytes} />}
      </h3>
      <ul>
        {items.slice(0, SHOWN_MAX).map(({ nodeId, node, id, name, freesBytes: frees }) => (
          <li key={`${nodeId} ${id}`} className="flex gap-3 py-0.5">
            <code className="min-w-0 flex-1 truncate">{name}</code>
            <span className="text-muted">{node}</span>
            <span className="w-20 text-right">{frees === undefined ? null : <Bytes value={frees} />}</span>
          </li>
        ))}
        {items.length > SHOWN_MAX ? (
          <li className="text-muted">{t('more', { count: items.length - SHOWN_MAX })}</li>
        ) : null}
      </ul>
    </section>
  );
}
