'use client';

import { ChevronRight } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { REBALANCE_CHOICES } from '@skep/model/rebalance-label';

import type { ServiceForm } from '../../edit/service/service-form.ts';
import { useRows } from '../../live/live.tsx';
import type { FormPart } from '../../navigation/pages.ts';
import { Checkbox, TextAreaField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import type { FieldErrors } from './field-errors.ts';
import { MountRows, PayloadRows } from './field-rows.tsx';

/** Keys of the form's string fields. */
export type TextKey = {
  [K in keyof ServiceForm]: ServiceForm[K] extends string ? K : never;
}[keyof ServiceForm];

/** Marks a changed field and offers to reset it. */
export interface ChangeMark {
  readonly isDirty: boolean;
  readonly aside: ReactNode;
}

interface SectionProps {
  /** Value of the `part` URL parameter that opens this section. */
  readonly part?: FormPart;
  readonly title: string;
  /** One-line summary of the values, visible while the section is collapsed. */
  readonly summary: string;
  readonly isInvalid: boolean;
  readonly children: ReactNode;
}

/** Collapsible section. It expands when the URL names it or a field becomes invalid, and only the user collapses it. */
function Section({ part, title, summary, isInvalid, children }: SectionProps) {
  const isLinked = useSearchParams().get('part') === part;
  const detailsRef = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    if (isLinked) {
      detailsRef.current?.querySelector<HTMLElement>('input, textarea, select, button')?.focus();
    }
  }, [isLinked]);
  const [isOpen, setOpen] = useState(isInvalid || isLinked);
  const [wasInvalid, setWasInvalid] = useState(isInvalid);
  if (wasInvalid !== isInvalid) {
    setWasInvalid(isInvalid);
    setOpen(isOpen || isInvalid);
  }
  return (
    <details
      ref={detailsRef}
      className="group border-b border-line/60 last:border-b-0"
      open={isOpen}
      onToggle={(event) => {
        setOpen(event.currentTarget.open);
      }}
    >
      <summary className="flex min-h-10 items-center gap-3 px-4 hover:bg-raised focus-visible:outline-offset-[-2px]">
        <ChevronRight
          size={14}
          aria-hidden="true"
          className="shrink-0 text-muted transition-transform group-open:rotate-90"
        />
        <span className="shrink-0 font-medium">{title}</span>
        <span className="mono min-w-0 flex-1 truncate text-right text-muted">{summary}</span>
      </summary>
      <div className="space-y-4 px-4 pt-1 pb-4">{children}</div>
    </details>
  );
}

interface AdvancedFieldsProps {
  readonly form: ServiceForm;
  readonly change: (part: Partial<ServiceForm>) => void;
  readonly errors: FieldErrors;
  readonly text: (key: TextKey, extra?: { readonly mono?: boolean; readonly example?: string }) => ReactNode;
  readonly mark: (key: keyof ServiceForm) => ChangeMark;
}

export function AdvancedFields({ form, change, errors, text, mark }: AdvancedFieldsProps) {
  const t = useTranslations('deploy');
  const join = useSummary();
  const hasError = (...keys: readonly (keyof ServiceForm)[]) => keys.some((key) => errors[key] !== undefined);
  const area = (key: 'constraints' | 'labels', example: string) => (
    <TextAreaField
      label={t(`fields.${key}`)}
      hint={t(`hints.${key}`)}
      error={errors[key]}
      {...mark(key)}

      rows={3}
      example={example}
      value={form[key]}
      onChange={(text) => change({ [key]: text })}
    />
  );
  return (
    <Panel title={t('advanced')} isFlush>
      <Section
        part="resources"
        title={t('sections.resources')}
        summary={join(
          form.cpuReserved && `${form.cpuReserved} CPU`,
          form.memoryReserved,
          form.cpuLimit && `≤ ${form.cpuLimit} CPU`,
          form.memoryLimit && `≤ ${form.memoryLimit}`,
        )}
        isInvalid={hasError('cpuReserved', 'memoryReserved', 'cpuLimit', 'memoryLimit')}
      >
        <div className="grid gap-4 sm:grid-cols-2">
          {text('cpuReserved', { mono: true, example: '0.25' })}
          {text('memoryReserved', { mono: true, example: '256M' })}
          {text('cpuLimit', { mono: true, example: '1' })}
          {text('memoryLimit', { mono: true, example: '512M' })}
        </div>
      </Section>
      <NetworksSection form={form} change={change} errors={errors} />
      <Section
        part="storage"
        title={t('sections.storage')}
        summary={join(...form.mounts.map((mount) => mount.target))}
        isInvalid={hasError('mounts')}
      >
        <MountRows
          mounts={form.mounts}
          error={errors.mounts}
          onChange={(mounts) => {
            change({ mounts });
          }}
        />
      </Section>
      <PayloadsSection form={form} change={change} errors={errors} />
      <PlacementSection form={form} change={change} errors={errors}>
        {area('constraints', 'node.labels.zone == east')}
      </PlacementSection>
      <Section
        part="health"
        title={t('sections.health')}
        summary={join(form.healthCommand, form.healthInterval)}
        isInvalid={hasError('healthCommand', 'healthInterval', 'healthRetries')}
      >
        {text('healthCommand', { mono: true, example: 'wget -qO- http://localhost:8080/health' })}
        <div className="grid gap-4 sm:grid-cols-2">
          {text('healthInterval', { mono: true, example: '30s' })}
          {text('healthRetries', { mono: true, example: '3' })}
        </div>
      </Section>
      <UpdateSection form={form} change={change} errors={errors} />
      <Section
        part="command"
        title={t('sections.command')}
        summary={join(form.command, form.args, form.user)}
        isInvalid={hasError('command', 'args', 'user')}
      >
        {text('command', { mono: true })}
        {text('args', { mono: true, example: '--verbose --port 8080' })}
        {text('user', { mono: true, example: '1000:1000' })}
      </Section>
      <Section
        title={t('sections.labels')}
        summary={join(...form.labels.split('\n'))}
        isInvalid={hasError('labels')}
      >
        {area('labels', 'team=shop')}
      </Section>
    </Panel>
  );
}

/** Returns a function that joins the non-default values into one line. */
function useSummary(): (...parts: readonly string[]) => string {
  const t = useTranslations('deploy');
  return (...parts) => {
    const values = parts.filter((part) => part !== '');
    return values.length === 0 ? t('byDefault') : values.join(' · ');
  };
}

const PRESETS: readonly ServiceForm['update'][] = ['careful', 'balanced', 'fast', 'custom'];

const RESTARTS: readonly ServiceForm['restart'][] = ['any', 'on-failure', 'none'];

type PartProps = Pick<AdvancedFieldsProps, 'form' | 'change' | 'errors'>;

function NetworksSection({ form, change, errors }: PartProps) {
  const t = useTranslations('deploy');
  const join = useSummary();
  const networks = useRows('networks').filter((network) => network.spec.ingress !== true);
  return (
    <Section
      title={t('sections.networks')}
      summary={join(...form.networks, form.peerDiscovery ? t('fields.peerDiscovery') : '')}
      isInvalid={errors.networks !== undefined}
    >
      {networks.length === 0 ? <p className="text-muted">{t('noNetworks')}</p> : null}
      <div className="space-y-1">
        {networks.map(({ id, spec }) => (
          <label key={id} className="flex items-center gap-2">
            <input
              type="checkbox"
              checked={form.networks.includes(spec.name)}
              onChange={(event) => {
                change({
                  networks: event.target.checked
                    ? [...form.networks, spec.name]
                    : form.networks.filter((name) => name !== spec.name),
                });
              }}
              className="size-4 accent-accent"
            />
            <code>{spec.name}</code>
          </label>
        ))}
      </div>
      {errors.networks === undefined ? null : (
        <p className="text-xs font-medium text-bad">{errors.networks}</p>
      )}
      <Checkbox
        label={t('fields.peerDiscovery')}
        hint={t('peerDiscoveryHint')}
        checked={form.peerDiscovery}
        onChange={(peerDiscovery) => change({ peerDiscovery })}
      />
    </Section>
  );
}

function PayloadsSection({ form, change, errors }: PartProps) {
  const t = useTranslations('deploy');
  const join = useSummary();
  const secrets = useRows('secrets');
  const configs = useRows('configs');
  return (
    <Section
      title={t('sections.payloads')}
      summary={join(...form.secrets.map(({ name }) => name), ...form.configs.map(({ name }) => name))}
      isInvalid={(errors.secrets ?? errors.configs) !== undefined}
    >
      <PayloadRows
        label={t('fields.secrets')}
        choices={secrets}
        chosen={form.secrets}
        prefix="/run/secrets/"
        hasVariables
        error={errors.secrets}
        onChange={(chosen) => {
          change({ secrets: chosen });
        }}
      />
      <PayloadRows
        label={t('fields.configs')}
        choices={configs}
        chosen={form.configs}
        prefix="/"
        error={errors.configs}
        onChange={(chosen) => {
          change({ configs: chosen });
        }}
      />
    </Section>
  );
}

function PlacementSection({ form, change, errors, children }: PartProps & { readonly children: ReactNode }) {
  const t = useTranslations('deploy');
  const join = useSummary();
  const isReplicated = form.mode === 'replicated';
  const isSet = isReplicated && form.rebalance !== 'default';
  return (
    <Section
      part="placement"
      title={t('sections.placement')}
      summary={join(...form.constraints.split('\n'), isSet ? t(`rebalanceChoices.${form.rebalance}`) : '')}
      isInvalid={errors.constraints !== undefined}
    >
      {children}
      {isReplicated ? (
        <SelectField
          label={t('fields.rebalance')}
          hint={t(`rebalanceText.${form.rebalance}`)}
          value={form.rebalance}
          values={REBALANCE_CHOICES}
          name={(key) => t(`rebalanceChoices.${key}`)}
          onChange={(rebalance) => change({ rebalance })}
        />
      ) : null}
    </Section>
  );
}

function UpdateSection({ form, change, errors }: PartProps) {
  const t = useTranslations('deploy');
  const join = useSummary();
  const isJob = form.mode === 'job';
  // In the form, `any` means the default, which is `on-failure` for a job.
  const restart = isJob && form.restart === 'any' ? 'on-failure' : form.restart;
  return (
    <Section
      title={t('sections.update')}
      summary={join(isJob ? '' : t(`presets.${form.update}`), t(`restarts.${restart}`))}
      isInvalid={(errors.update ?? errors.restart) !== undefined}
    >
      <div className="grid gap-4 sm:grid-cols-2">
        {isJob ? null : (
          <SelectField
            label={t('fields.update')}
            hint={t(`presetText.${form.update}`)}
            error={errors.update}
            value={form.update}
            values={PRESETS.filter((key) => key !== 'custom' || form.update === 'custom')}
            name={(key) => t(`presets.${key}`)}
            onChange={(update) => change({ update })}
          />
        )}
        <SelectField
          label={t('fields.restart')}
          error={errors.restart}
          value={restart}
          values={RESTARTS.filter((key) => key !== 'any' || !isJob)}
          name={(key) => t(`restarts.${key}`)}
          onChange={(restart) => change({ restart })}
        />
      </div>
    </Section>
  );
}
