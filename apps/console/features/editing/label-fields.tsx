'use client';

import { useTranslations } from 'use-intl';

import {
  AUTOSCALE_OPTIONS,
  autoscaleLabelOf,
  parseAutoscale,
  type AutoscaleOption,
} from '@skep/model/autoscale-labels';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { CONCURRENCY_POLICIES, readSetting, settingText } from '@skep/model/settings';
import { SLEEP_LABEL, SLEEP_TIMEOUT_LABEL } from '@skep/model/sleep';
import { CANARY_LABELS, STAGE_LABELS, STRATEGY_LABEL } from '@skep/model/update-strategy';

import { toSpec } from '../../edit/service/form-to-spec.ts';
import { labelText, withLabels } from '../../edit/service/staged-changes.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { CronFields, type FormParts } from '../deploy/form-parts.tsx';

const GRID = 'grid gap-4 sm:grid-cols-2';

interface LabelFieldProps {
  readonly parts: FormParts;
  readonly name: Parameters<typeof settingText>[1];
  readonly label: string;
  readonly hint: string | undefined;
  readonly error: string | undefined;
}

/** A text field for the value of a label. */
function LabelField({ parts: { form, base = form, change, mark }, name, ...field }: LabelFieldProps) {
  const [value, deployed] = [labelText(form, name), labelText(base, name)];
  return (
    <TextField
      {...field}
      {...mark('labels', value !== deployed && withLabels(form, { [name]: deployed }))}
      placeholder={settingText({}, name)}
      mono
      autoCapitalize="none"
      value={value}
      onChange={(text) => change(withLabels(form, { [name]: text }))}
    />
  );
}

/** Validates a label with the manager's parser. */
function problemOf({ form }: FormParts, label: LabelFieldProps['name']): string | undefined {
  const text = labelText(form, label).trim();
  const result = readSetting(text === '' ? {} : { [label]: text }, label);
  return result.ok ? undefined : result.error.message;
}

const cleared = (labels: readonly string[]) => Object.fromEntries(labels.map((label) => [label, '']));

export function AutoscaleFields(parts: FormParts) {
  const t = useTranslations('autoscale');
  const { form, base = form, change } = parts;
  const parsed = parseAutoscale(toSpec(form).spec);
  const labels = AUTOSCALE_OPTIONS.map(autoscaleLabelOf);
  const text = (option: AutoscaleOption) => labelText(form, autoscaleLabelOf(option));
  const errorOf = (option: AutoscaleOption) => {
    if (option === 'min' || option === 'max') {
      return option === 'min' && Number(text('min')) > Number(text('max')) ? 'range' : 'count';
    }
    return option === 'up-window' || option === 'down-window'
      ? 'window'
      : text(option) === ''
        ? 'target'
        : option;
  };
  // The range of a new policy includes the current count, so that enabling it scales nothing.
  const initial =
    labelText(base, autoscaleLabelOf('max')) === ''
      ? {
          [autoscaleLabelOf('min')]: '1',
          [autoscaleLabelOf('max')]: String(Math.min(1000, Math.max(5, 2 * form.replicas))),
        }
      : Object.fromEntries(labels.map((label) => [label, labelText(base, label)]));
  return (
    <>
      <Checkbox
        label={t('title')}
        hint={t('hint')}
        checked={parsed.type !== 'off'}
        onChange={(isOn) => change(withLabels(form, isOn ? initial : cleared(labels)))}
      />
      {parsed.type === 'off' ? null : (
        <div className={GRID}>
          {AUTOSCALE_OPTIONS.map((option) => (
            <LabelField
              key={option}
              parts={parts}
              name={autoscaleLabelOf(option)}
              label={t(`fields.${option}`)}
              hint={option === 'min' || option === 'max' ? undefined : t(`hints.${option}`)}
              error={
                parsed.type === 'invalid' && parsed.label === autoscaleLabelOf(option)
                  ? t(`errors.${errorOf(option)}`)
                  : undefined
              }
            />
          ))}
        </div>
      )}
    </>
  );
}

/** The key of each text field in the messages. */
const TRAFFIC_FIELDS = {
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

function TrafficFields({
  parts,
  labels,
}: {
  readonly parts: FormParts;
  readonly labels: readonly (keyof typeof TRAFFIC_FIELDS)[];
}) {
  const t = useTranslations('traffic.fields');
  return labels.map((name) => (
    <LabelField
      key={name}
      parts={parts}
      name={name}
      label={t(`${TRAFFIC_FIELDS[name]}.label`)}
      hint={t(`${TRAFFIC_FIELDS[name]}.hint`)}
      error={problemOf(parts, name) && t(`${TRAFFIC_FIELDS[name]}.error`)}
    />
  ));
}

export function SleepFields(parts: FormParts) {
  const t = useTranslations('traffic');
  return (
    <fieldset className={GRID}>
      <legend className="font-medium">{t('sleepPanel')}</legend>
      <p className="col-span-full -mb-2 text-xs text-muted">{t('sleepText')}</p>
      <TrafficFields parts={parts} labels={[SLEEP_LABEL, SLEEP_TIMEOUT_LABEL]} />
    </fieldset>
  );
}

/** The labels that have no effect with a strategy. The manager rejects them. */
const UNUSED = {
  rolling: [STRATEGY_LABEL, ...CANARY_LABELS, ...STAGE_LABELS],
  canary: [],
  'blue-green': CANARY_LABELS,
} as const;
const STRATEGIES = ['rolling', 'canary', 'blue-green'] as const;
const PROMOTIONS = ['default', 'automatic', 'manual'] as const;
const [PROMOTION_LABEL, ...STAGE_FIELDS] = STAGE_LABELS;

export function StrategyFields(parts: FormParts) {
  const t = useTranslations('traffic');
  const { form, change } = parts;
  const strategy = STRATEGIES.find((each) => each === labelText(form, STRATEGY_LABEL)) ?? 'rolling';
  return (
    <div className={GRID}>
      <SelectField
        label={t('strategy')}
        hint={t(`strategyHints.${strategy}`)}
        value={strategy}
        values={STRATEGIES}
        name={(value) => t(`strategies.${value}`)}
        onChange={(value) => change(withLabels(form, { [STRATEGY_LABEL]: value, ...cleared(UNUSED[value]) }))}
      />
      {strategy === 'rolling' ? null : (
        <>
          <SelectField
            label={t('promotion')}
            hint={t('promotionHint')}
            value={PROMOTIONS.find((each) => each === labelText(form, PROMOTION_LABEL)) ?? 'default'}
            values={PROMOTIONS}
            name={(value) => t(`promotions.${value}`)}
            onChange={(value) =>
              change(withLabels(form, { [PROMOTION_LABEL]: value === 'default' ? '' : value }))
            }
          />
          <TrafficFields
            parts={parts}
            labels={[...(strategy === 'canary' ? CANARY_LABELS : []), ...STAGE_FIELDS]}
          />
        </>
      )}
    </div>
  );
}

export function ScheduleFields(parts: FormParts) {
  const t = useTranslations('jobSchedule');
  const { form, change } = parts;
  return (
    <>
      <p className="text-muted">{t(form.schedule === '' ? 'none' : 'editText')}</p>
      <CronFields {...parts} />
      <SelectField
        label={t('concurrency')}
        hint={t('hints.concurrency')}
        value={
          CONCURRENCY_POLICIES.find((each) => each === labelText(form, SCHEDULE_LABELS.concurrency)) ??
          'forbid'
        }
        values={CONCURRENCY_POLICIES}
        name={(policy) => t(`policies.${policy}`)}
        onChange={(policy) =>
          change(withLabels(form, { [SCHEDULE_LABELS.concurrency]: policy === 'forbid' ? '' : policy }))
        }
      />
      <div className={GRID}>
        {(['deadline', 'timeout'] as const).map((key) => (
          <LabelField
            key={key}
            parts={parts}
            name={SCHEDULE_LABELS[key]}
            label={t(key)}
            hint={t(`hints.${key}`)}
            error={problemOf(parts, SCHEDULE_LABELS[key])}
          />
        ))}
      </div>
    </>
  );
}
