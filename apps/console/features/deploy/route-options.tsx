'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { ROUTE_CERTIFICATES, ROUTE_PROTOCOLS, routeLabelOf } from '@skep/model/route-labels';

import {
  withValue,
  type FieldPosition,
  type RouteField,
  type RouteRow,
} from '../../edit/service/route-rows.ts';
import { Checkbox, TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';

type Option = Exclude<RouteField, 'domains' | 'port'>;

export interface OptionsProps {
  readonly row: RouteRow;
  readonly error: (FieldPosition & { readonly problem: string | undefined }) | undefined;
  /** The names of the service's secrets. */
  readonly secrets: readonly string[];
  readonly onChange: (row: RouteRow) => void;
}

/** Returns the choices with the current value, so that a value from outside the list is not lost. */
const including = (value: string, choices: readonly string[]): readonly string[] => [
  ...new Set([...choices, value]),
];

function Group({ title, children }: { readonly title: string; readonly children: ReactNode }) {
  return (
    <div role="group" aria-label={title} className="grid gap-4 p-3 sm:grid-cols-2">
      <p aria-hidden="true" className="font-semibold text-muted sm:col-span-2">
        {title}
      </p>
      {children}
    </div>
  );
}

export function RouteOptions({ row, error, secrets, onChange }: OptionsProps) {
  const t = useTranslations('deploy.route');
  const field = (key: Option) => ({
    label: t(`labels.${key}`),
    hint: t(`hints.${key}`),
    error: error?.field === key ? error.problem : undefined,
  });
  const input = (key: Option, example: string) => ({
    ...field(key),
    example,
    value: row.values[key] ?? '',
    onChange: (value: string) => onChange(withValue(row, key, value)),
  });
  const text = (key: Option, example: string) => <TextField {...input(key, example)} mono />;
  const lines = (key: Option, example: string) => <TextAreaField {...input(key, example)} rows={2} />;
  const flag = (key: Option) => (
    <Checkbox
      {...field(key)}
      checked={(row.values[key] ?? 'false').trim().toLowerCase() !== 'false'}
      onChange={(isOn) => onChange(withValue(row, key, isOn ? 'true' : ''))}
    />
  );
  /** The first choice is the default, which needs no label. */
  const select = (
    key: 'protocol' | 'certificate' | 'basic-auth',
    choices: readonly string[],
    name: (value: string) => string,
  ) => {
    const [fallback = ''] = choices;
    const value = row.values[key] ?? fallback;
    return (
      <SelectField
        {...field(key)}
        value={value}
        values={including(value, choices)}
        name={name}
        onChange={(chosen) => onChange(withValue(row, key, chosen === fallback ? '' : chosen))}
      />
    );
  };
  const nameIn = (group: 'protocols' | 'certificates') => (value: string) => {
    const key = `${group}.${value}` as 'protocols.http';
    return t.has(key) ? t(key) : value;
  };
  return (
    <div className="mt-1 divide-y divide-line rounded-sm border border-line">
      <Group title={t('groups.routing')}>
        {select('protocol', ROUTE_PROTOCOLS, nameIn('protocols'))}
        {select('certificate', ROUTE_CERTIFICATES, nameIn('certificates'))}
        {text('redirect-from', 'www.example.com')}
        <TextField
          label={t('name')}
          hint={t('nameHint', { label: routeLabelOf(row.name.trim()) })}
          mono
          value={row.name}
          onChange={(name) => onChange({ ...row, name })}
        />
        {text('max-body', '10M')}
        {text('timeout', '5m')}
        {flag('allow-http')}
        {flag('strip-prefix')}
        {flag('sticky')}
        {flag('access-log')}
        {flag('compress')}
        {flag('proxy-protocol')}
      </Group>
      <Group title={t('groups.access')}>
        {text('allow', '192.0.2.0/24')}
        {text('rate-limit', '100/m')}
        {flag('public')}
        {select('basic-auth', ['', ...secrets], (name) => (name === '' ? t('noAuth') : name))}
        {text('forward-auth', 'auth.example.com')}
        {text('forward-auth-path', '/oauth2/auth')}
        {text('forward-auth-headers', 'X-Auth-Request-Email')}
      </Group>
      <Group title={t('groups.headers')}>
        {text('hsts', 'max-age=31536000')}
        {text('cors-origins', 'https://app.example.com')}
        {lines('request-header', 'X-Tenant: shop')}
        {lines('response-header', 'X-Frame-Options: DENY')}
        {text('remove-request-headers', 'X-Debug')}
        {text('remove-response-headers', 'Server, X-Powered-By')}
      </Group>
      <Group title={t('groups.maintenance')}>
        {flag('maintenance')}
        {text('maintenance-allow', '192.0.2.0/24')}
        {lines('maintenance-page', '<h1>…</h1>')}
        {lines('error-page', '<h1>…</h1>')}
      </Group>
    </div>
  );
}
