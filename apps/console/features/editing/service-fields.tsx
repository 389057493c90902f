'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { hasAutoscaleLabels } from '@skep/model/autoscale-labels';

import { routeLabelsOf, useDomainsOf } from '../../api/use-domains.ts';
import { EmptyFact, EnvironmentFacts } from '../../components/cluster/spec-facts.tsx';
import { toSpec } from '../../edit/service/form-to-spec.ts';
import type { PayloadRow, ServiceForm } from '../../edit/service/service-form.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Facts, Panel } from '../../ui/layout/panel.tsx';
import { useFieldErrors } from '../deploy/field-errors.ts';
import { PayloadRows } from '../deploy/field-rows.tsx';
import { ReplicasField, ResourceFields, useFormParts, type FormParts } from '../deploy/form-parts.tsx';
import { RouteRows } from '../deploy/route-fields.tsx';
import { ValueInput, VariableRows } from '../deploy/variable-rows.tsx';
import { ServiceDomains } from '../domains/service-domains.tsx';
import { useForbidden } from '../session/blocked.ts';
import type { EditingTab } from './application-tabs.tsx';
import { AutoscaleStatus } from './autoscale-status.tsx';
import { AutoscaleFields, ScheduleFields, SleepFields, StrategyFields } from './label-fields.tsx';

interface ServiceFieldsProps {
  readonly tab: EditingTab;
  readonly title: string;
  readonly service: ServiceRow;
  readonly form: ServiceForm;
  readonly base: ServiceForm;
  readonly onChange: (form: ServiceForm) => void;
}

/** The fields of one service on an editing tab. */
export function ServiceFields({ tab, title, service, form, base, onChange }: ServiceFieldsProps) {
  const isReadOnly = useForbidden('service.write') !== undefined;
  const { spec, errors } = useMemo(() => toSpec(form), [form]);
  const parts = useFormParts({ form, base, onChange, errors: useFieldErrors(form, errors) });
  const { env = [] } = service.spec.task.container;
  const isReplicated = form.mode === 'replicated';
  return (
    <>
      <Panel title={title} isSpaced>
        {tab === 'variables' && isReadOnly ? (
          <Facts>{env.length === 0 ? <EmptyFact /> : <EnvironmentFacts env={env} />}</Facts>
        ) : null}
        <fieldset disabled={isReadOnly} aria-label={service.spec.name} className="min-w-0 space-y-5">
          {tab === 'variables' && !isReadOnly ? (
            <VariableRows
              rows={form.env}
              base={base.env}
              error={parts.errors.env}
              onChange={(rows) => parts.change({ env: rows })}
            />
          ) : null}
          {tab === 'variables' ? <SecretRows {...parts} /> : null}
          {tab === 'domains' ? <RouteRows {...parts} /> : null}
          {tab === 'config' ? <StrategyFields {...parts} /> : null}
          {tab === 'scaling' || tab === 'schedule' ? (
            <>
              {form.mode === 'job' ? <ScheduleFields {...parts} /> : null}
              {isReplicated ? <AutoscaleFields {...parts} /> : null}
              {isReplicated && !hasAutoscaleLabels(spec) ? <ReplicasField {...parts} /> : null}
              {hasAutoscaleLabels(service.spec) ? <AutoscaleStatus service={service} /> : null}
              <ResourceFields {...parts} />
              {isReplicated ? <SleepFields {...parts} /> : null}
            </>
          ) : null}
        </fieldset>
      </Panel>
      {tab === 'domains' && routeLabelsOf(service).length > 0 ? <DomainStatus service={service} /> : null}
    </>
  );
}

function DomainStatus({ service }: { readonly service: ServiceRow }) {
  return <ServiceDomains serviceId={service.id} query={useDomainsOf([service])} />;
}

function SecretRows(parts: FormParts) {
  const t = useTranslations('editing');
  const blocked = useForbidden('secret.write');
  const valueField = ({ value, ...row }: PayloadRow, onChange: (row: PayloadRow) => void) => (
    <>
      {value === undefined ? null : (
        <ValueInput
          name={row.name}
          isMasked
          value={value}
          onChange={(text) => onChange({ ...row, value: text })}
        />
      )}
      <Button
        tone="ghost"
        blocked={blocked}
        onClick={() => onChange(value === undefined ? { ...row, value: '' } : row)}
      >
        {t(value === undefined ? 'newValue' : 'keepValue')}
        <span className="sr-only"> ({row.name})</span>
      </Button>
    </>
  );
  return <PayloadRows kind="secret" {...parts} extra={valueField} />;
}
