'use client';

import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Mutation } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, nodeRef, type NodeRow } from '../../live/rows.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import type { LabelChange } from '../undo/inverse.ts';
import { labelCommand, labelEffect, type AffectedService } from './label-effect.ts';

interface LabelDialogProps {
  readonly node: NodeRow;
  readonly change: LabelChange;
  readonly action: Mutation<[LabelChange], true>;
  readonly onClose: () => void;
}

/** Dialog that previews which services a label change admits to a node or evicts from it. */
export function LabelDialog({ node, change, action, onClose }: LabelDialogProps) {
  const t = useTranslations('nodes.effect');
  // Snapshot, because the node gets its new labels just before the dialog closes.
  const [initialNode] = useState(node);
  const nodes = useRows('nodes');
  const services = useRows('services');
  const tasks = useRows('tasks');
  const { admitted, evicted } = useMemo(
    () => labelEffect(initialNode, change, { nodes, services, tasks }),
    [initialNode, change, nodes, services, tasks],
  );
  const apply = async () => {
    if ((await action.run(change)) === true) {
      onClose();
    }
  };
  return (
    <ActionDialog
      title={t('title', { name: nodeName(node) })}
      description={t('text')}
      confirm={t('apply')}
      tone={evicted.some(({ tasks: count }) => count > 0) ? 'danger' : 'primary'}
      action={{ ...action, run: apply }}
      command={labelCommand(nodeRef(node, nodes), change)}
      onClose={onClose}
    >
      <Services
        title={t('evicted')}
        services={evicted}
        outcomeOf={({ isGlobal, hasOthers }) => (hasOthers ? (isGlobal ? 'stops' : 'moves') : 'strands')}
      />
      <Services title={t('admitted')} services={admitted} outcomeOf={() => 'starts'} />
    </ActionDialog>
  );
}

interface ServicesProps {
  readonly title: string;
  readonly services: readonly AffectedService[];
  readonly outcomeOf: (service: AffectedService) => 'starts' | 'moves' | 'stops' | 'strands';
}

function Services({ title, services, outcomeOf }: ServicesProps) {
  const t = useTranslations('nodes.effect');
  if (services.length === 0) {
    return null;
  }
  return (
    <section className="space-y-1">
      <h3 className="font-medium">{title}</h3>
      <ul className="max-h-64 divide-y divide-line/60 overflow-y-auto rounded-sm border border-line bg-bg">
        {services.map((service) => {
          const outcome = outcomeOf(service);
          return (
            <li
              key={service.name}
              className="flex flex-wrap items-baseline justify-between gap-x-3 px-3 py-1.5"
            >
              <span className="min-w-0 truncate font-medium">{service.name}</span>
              <span className={outcome === 'strands' && service.tasks > 0 ? 'text-bad' : 'text-muted'}>
                {t(outcome, { count: service.tasks })}
              </span>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
