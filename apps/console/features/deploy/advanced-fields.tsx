'use client';

import { useTranslations } from 'use-intl';

import { REBALANCE_CHOICES } from '@skep/model/rebalance-label';

import type { ServiceForm } from '../../edit/service/service-form.ts';
import { PRESET_NAMES, UPDATE_PRESETS, presetOf } from '../../edit/service/update-presets.ts';
import { useRows } from '../../live/live.tsx';
import { Checkbox, TextAreaField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { CreateInPlace } from './create-in-place.tsx';
import { ErrorLine, MountRows, PayloadRows } from './field-rows.tsx';
import { ResourceFields, type FormParts } from './form-parts.tsx';
import { NetworkRows } from './network-fields.tsx';
import { Section } from './section.tsx';

export function AdvancedFields(parts: FormParts) {
  const t = useTranslations('deploy');
  const { form, change, errors, text } = parts;
  return (
    <Panel title={t('advanced')} isFlush>
      <ResourcesSection {...parts} />
      <NetworksSection {...parts} />
      <Section
        part="storage"
        title={t('sections.storage')}
        parts={parts}
        fields={['mounts']}
        summary={form.mounts.map((mount) => mount.target)}
      >
        <MountRows mounts={form.mounts} error={errors.mounts} onChange={(mounts) => change({ mounts })} />
      </Section>
      <PayloadsSection {...parts} />
      <PlacementSection {...parts} />
      <Section
        part="health"
        title={t('sections.health')}
        parts={parts}
        fields={['healthCommand']}
        summary={[form.healthCommand]}
        group="health"
      >
        {text('healthCommand', 'wget -qO- http://localhost:8080/health')}
      </Section>
      {form.mode === 'job' ? null : <UpdateSections {...parts} />}
      <RestartSection {...parts} />
      <Section
        part="command"
        title={t('sections.command')}
        parts={parts}
        fields={['command', 'args', 'user']}
        summary={[form.command, form.args, form.user]}
        group="command"
      >
        {text('command')}
        {text('args', '--verbose --port 8080')}
        {text('user', '1000:1000')}
      </Section>
      <Section title={t('sections.security')} parts={parts} group="security" />
      <Section title={t('sections.logging')} parts={parts} group="logging" />
      <Section
        title={t('sections.labels')}
        parts={parts}
        fields={['labels']}
        summary={form.labels.split('\n')}
        group="labels"
      >
        <Lines field="labels" example="team=shop" {...parts} />
      </Section>
      <Section
        title={t('fields.other')}
        parts={parts}
        fields={['other']}
        summary={[form.other.replaceAll(/\s+/g, '')]}
      >
        <Lines field="other" example='{"task": {"container": {"openStdin": true}}}' {...parts} />
      </Section>
    </Panel>
  );
}

interface LinesProps extends FormParts {
  readonly field: 'constraints' | 'labels' | 'other';
  readonly example: string;
}

function Lines({ field, example, form, change, errors, mark }: LinesProps) {
  const t = useTranslations('deploy');
  return (
    <TextAreaField
      label={t(`fields.${field}`)}
      hint={t(`hints.${field}`)}
      error={errors[field]}
      {...mark(field)}
      rows={field === 'other' ? 8 : 3}
      example={example}
      value={form[field]}
      onChange={(text) => change({ [field]: text })}
    />
  );
}

function ResourcesSection(parts: FormParts) {
  const t = useTranslations('deploy');
  const { form } = parts;
  return (
    <Section
      part="resources"
      title={t('sections.resources')}
      parts={parts}
      fields={['cpuReserved', 'memoryReserved', 'cpuLimit', 'memoryLimit']}
      summary={[
        form.cpuReserved && `${form.cpuReserved} CPU`,
        form.memoryReserved,
        form.cpuLimit && `≤ ${form.cpuLimit} CPU`,
        form.memoryLimit && `≤ ${form.memoryLimit}`,
      ]}
      group="resources"
    >
      <ResourceFields {...parts} />
    </Section>
  );
}

function NetworksSection(parts: FormParts) {
  const t = useTranslations('deploy');
  const { form, change, errors } = parts;
  const networks = useRows('networks').filter((network) => network.spec.ingress !== true);
  return (
    <Section
      title={t('sections.networks')}
      parts={parts}
      fields={['networks']}
      summary={[
        ...form.networks.map(({ name }) => name),
        form.peerDiscovery ? t('fields.peerDiscovery') : '',
      ]}
      group="networks"
    >
      {networks.length === 0 ? <p className="text-muted">{t('noNetworks')}</p> : null}
      <NetworkRows
        names={networks.map(({ spec }) => spec.name)}
        chosen={form.networks}
        onChange={(chosen) => change({ networks: chosen })}
      />
      <ErrorLine error={errors.networks} />
      <CreateInPlace
        kind="network"
        onCreated={({ name }) => change({ networks: [...form.networks, { name }] })}
      />
      <Checkbox
        label={t('fields.peerDiscovery')}
        hint={t('peerDiscoveryHint')}
        checked={form.peerDiscovery}
        onChange={(peerDiscovery) => change({ peerDiscovery })}
      />
    </Section>
  );
}

function PayloadsSection(parts: FormParts) {
  const t = useTranslations('deploy');
  const { form } = parts;
  return (
    <Section
      title={t('sections.payloads')}
      parts={parts}
      fields={['secrets', 'configs']}
      summary={[...form.secrets, ...form.configs].map(({ name }) => name)}
    >
      <PayloadRows kind="secret" {...parts} />
      <PayloadRows kind="config" {...parts} />
    </Section>
  );
}

function PlacementSection(parts: FormParts) {
  const t = useTranslations('deploy');
  const { form, change } = parts;
  const isReplicated = form.mode === 'replicated';
  const canMove = form.mode.startsWith('replicated');
  const isSet = isReplicated && form.rebalance !== 'default';
  return (
    <Section
      part="placement"
      title={t('sections.placement')}
      parts={parts}
      fields={['constraints']}
      summary={[
        ...form.constraints.split('\n'),
        isSet ? t(`rebalanceChoices.${form.rebalance}`) : '',
        canMove && form.atMostOnce ? t('fields.atMostOnce') : '',
      ]}
      group="placement"
    >
      <Lines field="constraints" example="node.labels.zone == east" {...parts} />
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
      {canMove ? (
        <Checkbox
          label={t('fields.atMostOnce')}
          hint={t('atMostOnceHint')}
          checked={form.atMostOnce}
          onChange={(atMostOnce) => change({ atMostOnce })}
        />
      ) : null}
    </Section>
  );
}

function UpdateSections(parts: FormParts) {
  const t = useTranslations('deploy');
  const preset = presetOf(parts.form);
  return (
    <>
      <Section title={t('sections.update')} parts={parts} summary={[t(`presets.${preset}`)]} group="update">
        <SelectField
          label={t('preset')}
          hint={t(`presetText.${preset}`)}
          value={preset}
          values={preset === 'custom' ? [...PRESET_NAMES, preset] : PRESET_NAMES}
          name={(key) => t(`presets.${key}`)}
          onChange={(key) => parts.change(key === 'custom' ? {} : UPDATE_PRESETS[key])}
        />
      </Section>
      <Section title={t('sections.rollback')} parts={parts} group="rollback" />
    </>
  );
}

const RESTARTS: readonly ServiceForm['restart'][] = ['any', 'on-failure', 'none'];

function RestartSection(parts: FormParts) {
  const t = useTranslations('deploy');
  const { form, change, errors } = parts;
  const isJob = form.mode === 'job';
  // In the form, `any` means the default, which is `on-failure` for a job.
  const restart = isJob && form.restart === 'any' ? 'on-failure' : form.restart;
  return (
    <Section
      title={t('sections.restart')}
      parts={parts}
      fields={['restart']}
      summary={[t(`restarts.${restart}`)]}
      group="restart"
    >
      <SelectField
        label={t('fields.restart')}
        error={errors.restart}
        value={restart}
        values={RESTARTS.filter((key) => key !== 'any' || !isJob)}
        name={(key) => t(`restarts.${key}`)}
        onChange={(restart) => change({ restart })}
      />
    </Section>
  );
}
