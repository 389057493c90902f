'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { settingText } from '@skep/model/settings';
import { SLEEP_LABEL, SLEEP_TIMEOUT_LABEL, sleepAfterMsOf } from '@skep/model/sleep';
import { STACK_LABEL } from '@skep/model/stack-label';
import { CANARY_LABELS, STRATEGY_LABEL, TEST_DOMAIN_LABEL } from '@skep/model/update-strategy';

import { useSyncedCall } from '../../../api/call.ts';
import { currentData, useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { FoldedFields } from '../../../ui/controls/folded-fields.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { PlanSection, usePlan } from '../../services/plan-section.tsx';
import {
  SLEEP_LABELS,
  STRATEGY_LABELS,
  changesOf,
  commandOf,
  formOf,
  invalidLabels,
  labelsOfStrategy,
  withChanges,
  type LabelForm,
  type TrafficLabel,
} from './label-form.ts';

interface DialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

const STRATEGIES = ['rolling', 'canary', 'blue-green'] as const;
const PROMOTIONS = ['default', 'automatic', 'manual'] as const;
const PROMOTION_LABEL = 'skep.update.promotion';

/** The key of each text field in the messages. */
const TEXT_FIELDS = {
  'skep.update.steps': 'steps',
  'skep.update.step-duration': 'stepDuration',
  'skep.update.min-requests': 'minRequests',
  'skep.update.max-error-rate': 'maxErrorRate',
  'skep.update.max-latency': 'maxLatency',
  'skep.update.test-domain': 'testDomain',
  'skep.update.keep': 'keep',
  'skep.sleep': 'idle',
  'skep.sleep.timeout': 'timeout',
} as const;

const isTextField = (label: string): label is keyof typeof TEXT_FIELDS => label in TEXT_FIELDS;

/** Holds a form of labels. Its plan reveals the errors that depend on the rest of the service. */
function useLabelForm(
  { id, spec }: ServiceRow,
  initial: LabelForm,
  usedIn: (form: LabelForm) => readonly TrafficLabel[],
) {
  const t = useTranslations('traffic');
  const [form, setForm] = useState(initial);
  const used = usedIn(form);
  const changes = changesOf(spec, form, used);
  const next = withChanges(spec, changes);
  const invalid = invalidLabels(next, used).filter(isTextField);
  const isSame = Object.keys(changes).length === 0;
  const planned = usePlan(
    isSame || invalid.length > 0 ? undefined : { kind: 'service', service: id, spec: next },
  );
  const rejected = (planned.query && currentData(planned.query))?.blockers ?? [];
  const errorOf = (label: TrafficLabel): string | undefined =>
    isTextField(label) && invalid.includes(label)
      ? t(`fields.${TEXT_FIELDS[label]}.error`)
      : rejected
          .find(({ path }) => path.endsWith(`labels.${label}`))
          ?.message.replace(`label ${label}: `, '');
  const error = used.map(errorOf).find((each) => each !== undefined);
  const set = (label: TrafficLabel, text: string) => setForm({ ...form, [label]: text });
  const field = (label: keyof typeof TEXT_FIELDS) => (
    <TextField
      label={t(`fields.${TEXT_FIELDS[label]}.label`)}
      hint={t(`fields.${TEXT_FIELDS[label]}.hint`)}
      error={errorOf(label)}
      placeholder={settingText({}, label)}
      mono
      autoCapitalize="none"
      value={form[label] ?? ''}
      onChange={(text) => set(label, text)}
    />
  );
  const blocked = isSame ? t('unchanged') : (error ?? planned.pendingReason);
  return { form, changes, planned: error === undefined ? planned : undefined, blocked, errorOf, set, field };
}

interface LabelDialogProps extends DialogProps {
  readonly title: string;
  readonly description: string;
  readonly editor: ReturnType<typeof useLabelForm>;
  readonly children: ReactNode;
}

function LabelDialog({ service: { id, spec }, editor, children, ...dialog }: LabelDialogProps) {
  const t = useTranslations('traffic');
  const syncedCall = useSyncedCall();
  const { changes, planned, blocked } = editor;
  const action = useMutation(async () => {
    await syncedCall('patchService', { params: { service: id }, body: { labels: changes } });
    dialog.onClose();
  });
  return (
    <ActionDialog
      {...dialog}
      isForm
      confirm={t('save')}
      blocked={blocked}
      command={commandOf(spec, changes)}
      action={action}
    >
      {children}
      {planned === undefined ? null : <PlanSection planned={planned} />}
      {spec.labels?.[STACK_LABEL] === undefined ? null : <Banner tone="warn">{t('stackNote')}</Banner>}
    </ActionDialog>
  );
}

export function StrategyDialog(props: DialogProps) {
  const t = useTranslations('traffic');
  const { spec } = props.service;
  const editor = useLabelForm(props.service, formOf(spec, STRATEGY_LABELS), (form) =>
    labelsOfStrategy(form[STRATEGY_LABEL]),
  );
  const { form, errorOf, set, field } = editor;
  const strategy = STRATEGIES.find((each) => each === form[STRATEGY_LABEL]) ?? 'rolling';
  return (
    <LabelDialog
      {...props}
      title={t('strategyTitle', { name: spec.name })}
      description={t('strategyText')}
      editor={editor}
    >
      <SelectField
        label={t('strategy')}
        hint={t(`strategyHints.${strategy}`)}
        error={errorOf(STRATEGY_LABEL)}
        value={strategy}
        values={STRATEGIES}
        name={(value) => t(`strategies.${value}`)}
        onChange={(value) => set(STRATEGY_LABEL, value)}
      />
      {strategy === 'canary' ? (
        <div className="grid gap-3 sm:grid-cols-2">
          {field('skep.update.steps')}
          {field('skep.update.step-duration')}
        </div>
      ) : null}
      {strategy === 'rolling' ? null : (
        <>
          <div className="grid gap-3 sm:grid-cols-2">
            <SelectField
              label={t('promotion')}
              hint={t('promotionHint')}
              value={PROMOTIONS.find((each) => each === form[PROMOTION_LABEL]) ?? 'default'}
              values={PROMOTIONS}
              name={(value) => t(`promotions.${value}`)}
              onChange={(value) => set(PROMOTION_LABEL, value === 'default' ? '' : value)}
            />
            {field('skep.update.keep')}
          </div>
          {field(TEST_DOMAIN_LABEL)}
        </>
      )}
      {strategy === 'canary' ? (
        <FoldedFields isInvalid={CANARY_LABELS.slice(2).some((label) => errorOf(label) !== undefined)}>
          {field('skep.update.min-requests')}
          {field('skep.update.max-error-rate')}
          {field('skep.update.max-latency')}
        </FoldedFields>
      ) : null}
    </LabelDialog>
  );
}

export function SleepDialog(props: DialogProps) {
  const t = useTranslations('traffic');
  const { spec } = props.service;
  const initial = {
    ...formOf(spec, SLEEP_LABELS),
    ...(sleepAfterMsOf(spec) === undefined && { [SLEEP_LABEL]: '15m' }),
  };
  const editor = useLabelForm(props.service, initial, (form) =>
    form[SLEEP_LABEL]?.trim() === '' ? [] : SLEEP_LABELS,
  );
  return (
    <LabelDialog
      {...props}
      title={t('sleepTitle', { name: spec.name })}
      description={t('sleepText')}
      editor={editor}
    >
      {editor.field(SLEEP_LABEL)}
      {editor.field(SLEEP_TIMEOUT_LABEL)}
    </LabelDialog>
  );
}
