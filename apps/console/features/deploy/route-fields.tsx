'use client';

import { ChevronRight, Plus, X } from 'lucide-react';
import { useEffect, useId, useRef } from 'react';
import { useTranslations } from 'use-intl';

import { toSpec } from '../../edit/service/form-to-spec.ts';
import {
  defaultPortOf,
  locateLabel,
  newRoute,
  withValue,
  type RouteField,
  type RouteRow,
} from '../../edit/service/route-rows.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { TextInput } from '../../ui/controls/field.tsx';
import { ErrorLine, replaceAt, without } from './field-rows.tsx';
import type { FormParts } from './form-parts.tsx';
import type { OptionsProps } from './route-options.tsx';

const RouteOptions = lazyNamed(async () => (await import('./route-options.tsx')).RouteOptions);

const isBlank = ({ name, values }: RouteRow): boolean => name === '' && Object.keys(values).length === 0;

/** Editable routes. A service without any shows one empty row, so that a domain takes a single field. */
export function RouteRows({ form, errors, ...parts }: FormParts) {
  const mark = parts.mark('routes');
  const t = useTranslations('deploy');
  const id = useId();
  const rows = form.routes.length === 0 ? [newRoute([])] : form.routes;
  const { routes: error, routeLabel } = errors;
  const located = locateLabel(rows, routeLabel);
  const { endpoint } = toSpec(form).spec;
  const change = (next: readonly RouteRow[]) =>
    parts.change({ routes: next.length === 1 && next.every(isBlank) ? [] : next });
  return (
    <div role="group" aria-labelledby={id} className="relative">
      {mark.isDirty ? (
        <span aria-hidden="true" className="absolute inset-y-0 -left-3 w-0.5 rounded-full bg-accent" />
      ) : null}
      <div className="mb-1 flex items-baseline justify-between gap-2">
        <span id={id} className="font-medium">
          {t('fields.routes')}
        </span>
        {mark.aside}
      </div>
      <div className="space-y-2">
        {rows.map((row, index) => (
          <RouteFields
            key={index}
            row={row}
            number={index + 1}
            error={located?.index === index ? { ...located, problem: error } : undefined}
            defaultPort={defaultPortOf(row, endpoint)}
            secrets={form.secrets.map(({ name }) => name)}
            onChange={(changed) => change(replaceAt(rows, index, changed))}
            onRemove={form.routes.length === 0 ? undefined : () => change(without(rows, index))}
          />
        ))}
        {form.routes.length === 0 ? null : (
          <Button icon={<Plus size={14} />} onClick={() => change([...rows, newRoute(rows)])}>
            {t('route.add')}
          </Button>
        )}
      </div>
      <p className="mt-1 text-xs text-muted">{t('hints.routes')}</p>
      <ErrorLine error={located === undefined ? error : undefined} />
    </div>
  );
}

interface RouteFieldsProps extends OptionsProps {
  readonly number: number;
  readonly defaultPort: number | undefined;
  readonly onRemove: (() => void) | undefined;
}

function RouteFields({ number, defaultPort, onRemove, ...props }: RouteFieldsProps) {
  const { row, error, onChange } = props;
  const t = useTranslations('deploy.route');
  const errorId = useId();
  const details = useRef<HTMLDetailsElement>(null);
  const isMainError = error?.field === 'domains' || error?.field === 'port';
  const isOptionError = error !== undefined && !isMainError;
  useEffect(() => {
    if (isOptionError) {
      details.current?.setAttribute('open', '');
    }
  }, [isOptionError]);
  const input = (field: RouteField) => ({
    mono: true,
    value: row.values[field] ?? '',
    onChange: (event: { readonly target: { readonly value: string } }) =>
      onChange(withValue(row, field, event.target.value)),
    ...(error?.field === field ? { 'aria-invalid': true, 'aria-describedby': errorId } : {}),
  });
  const count = Object.keys(row.values).filter((field) => field !== 'domains' && field !== 'port').length;
  return (
    <div>
      <div className="flex items-center gap-1.5">
        <TextInput
          {...input('domains')}
          aria-label={t('domainsOf', { index: number })}
          example="app.example.com"
          inputMode="url"
          autoCapitalize="none"
          className="min-w-0 flex-1"
        />
        <span aria-hidden="true" className="whitespace-nowrap text-muted">
          → {t('port')}
        </span>
        <TextInput
          {...input('port')}
          aria-label={t('portOf', { index: number })}
          placeholder={String(defaultPort ?? t('defaultPort'))}
          inputMode="numeric"
          className="w-16! sm:w-24!"
        />
        {onRemove === undefined ? null : (
          <IconButton label={t('remove', { index: number })} onClick={onRemove}>
            <X size={14} />
          </IconButton>
        )}
      </div>
      <div id={errorId}>
        <ErrorLine error={isMainError ? error.problem : undefined} />
      </div>
      {onRemove === undefined ? null : (
        <details ref={details} className="group/route">
          <summary className="mt-1 inline-flex min-h-6 items-center gap-1 rounded-sm text-muted hover:text-text">
            <ChevronRight
              size={14}
              aria-hidden="true"
              className="transition-transform group-open/route:rotate-90"
            />
            {t('options', { count })}
            <span className="sr-only"> {t('ofRoute', { index: number })}</span>
          </summary>
          <LazyBoundary>
            <RouteOptions {...props} />
          </LazyBoundary>
        </details>
      )}
    </div>
  );
}
