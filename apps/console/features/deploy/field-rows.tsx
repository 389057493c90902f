'use client';

import { Plus, X } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { formatHost } from '@skep/kernel/host-port';
import { VARIABLE_TARGET_PREFIX, secretVariableOf } from '@skep/model/secret-variables';

import { tmpfsErrorOf, type MountRow } from '../../edit/service/mount-rows.ts';
import type { PayloadRow, PortRow } from '../../edit/service/service-form.ts';
import { useRows } from '../../live/live.tsx';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { Select, TextInput } from '../../ui/controls/field.tsx';
import { CreateInPlace } from './create-in-place.tsx';
import type { FormParts } from './form-parts.tsx';
import { MountOptions } from './mount-options.tsx';

export function replaceAt<T>(items: readonly T[], index: number, part: Partial<T>): readonly T[] {
  return items.map((item, at) => (at === index ? { ...item, ...part } : item));
}

export function without<T>(items: readonly T[], index: number): readonly T[] {
  return items.filter((_, at) => at !== index);
}

export function ErrorLine({ error }: { readonly error: string | undefined }) {
  return error === undefined ? null : (
    <p role="alert" className="mt-1 text-xs font-medium text-bad">
      {error}
    </p>
  );
}

interface RowsProps<T> {
  readonly error: string | undefined;
  readonly onChange: (rows: readonly T[]) => void;
}

/** Editable rows of published port, target port, protocol and mode. */
export function PortRows({
  ports,
  error,
  onChange,
}: RowsProps<PortRow> & { readonly ports: readonly PortRow[] }) {
  const t = useTranslations('deploy');
  return (
    <fieldset>
      <legend className="mb-1 font-medium">{t('fields.ports')}</legend>
      <div className="space-y-1.5">
        {ports.map((port, index) => (
          <div key={index} className="flex flex-wrap items-center gap-1.5">
            {port.hostIp === undefined || port.mode !== 'host' ? null : (
              <code>{formatHost(port.hostIp)}:</code>
            )}
            <TextInput
              mono
              inputMode="numeric"
              aria-label={t('publishedOf', { index: index + 1 })}
              aria-invalid={error === undefined ? undefined : true}
              example="8080"
              className="w-24!"
              value={port.published}
              onChange={(event) => onChange(replaceAt(ports, index, { published: event.target.value }))}
            />
            <span aria-hidden="true" className="text-muted">
              →
            </span>
            <TextInput
              mono
              inputMode="numeric"
              aria-label={t('targetOf', { index: index + 1 })}
              example="80"
              className="w-24!"
              value={port.target}
              onChange={(event) => onChange(replaceAt(ports, index, { target: event.target.value }))}
            />
            <Select
              aria-label={t('protocolOf', { index: index + 1 })}
              className="w-20!"
              value={port.protocol}
              onChange={(event) =>
                onChange(replaceAt(ports, index, { protocol: event.target.value === 'udp' ? 'udp' : 'tcp' }))
              }
            >
              <option value="tcp">tcp</option>
              <option value="udp">udp</option>
            </Select>
            <Select
              aria-label={t('modeOf', { index: index + 1 })}
              className="w-44!"
              value={port.mode}
              onChange={(event) =>
                onChange(
                  replaceAt(ports, index, { mode: event.target.value === 'host' ? 'host' : 'ingress' }),
                )
              }
            >
              <option value="ingress">{t('publishModes.ingress')}</option>
              <option value="host">{t('publishModes.host')}</option>
            </Select>
            <IconButton
              label={t('removePort', { index: index + 1 })}
              onClick={() => onChange(without(ports, index))}
            >
              <X size={14} />
            </IconButton>
          </div>
        ))}
        <Button
          icon={<Plus size={14} />}
          onClick={() =>
            onChange([...ports, { published: '', target: '', protocol: 'tcp', mode: 'ingress' }])
          }
        >
          {t('addPort')}
        </Button>
      </div>
      {ports.length === 0 ? null : <p className="mt-1 text-xs text-muted">{t('hints.ports')}</p>}
      <ErrorLine error={error} />
    </fieldset>
  );
}

export function MountRows({
  mounts,
  error,
  onChange,
}: RowsProps<MountRow> & { readonly mounts: readonly MountRow[] }) {
  const t = useTranslations('deploy');
  const isTargetError = error !== undefined && mounts.every((mount) => tmpfsErrorOf(mount) === undefined);
  return (
    <div>
      <div className="space-y-1.5">
        {mounts.map((mount, index) => (
          <div key={index} className="flex flex-wrap items-center gap-1.5">
            <Select
              aria-label={t('mountTypeOf', { index: index + 1 })}
              className="w-24!"
              value={mount.type}
              onChange={(event) =>
                onChange(replaceAt(mounts, index, { type: event.target.value as MountRow['type'] }))
              }
            >
              <option value="volume">volume</option>
              <option value="bind">bind</option>
              <option value="tmpfs">tmpfs</option>
            </Select>
            {mount.type === 'tmpfs' ? null : (
              <TextInput
                mono
                aria-label={t('mountSourceOf', { index: index + 1 })}
                example={mount.type === 'volume' ? 'data' : '/srv/data'}
                className="w-40!"
                value={mount.source}
                onChange={(event) => onChange(replaceAt(mounts, index, { source: event.target.value }))}
              />
            )}
            <span aria-hidden="true" className="text-muted">
              →
            </span>
            <TextInput
              mono
              aria-label={t('mountTargetOf', { index: index + 1 })}
              aria-invalid={isTargetError || undefined}
              example="/var/lib/data"
              className="w-40!"
              value={mount.target}
              onChange={(event) => onChange(replaceAt(mounts, index, { target: event.target.value }))}
            />
            <label className="flex items-center gap-1.5">
              <input
                type="checkbox"
                checked={mount.readOnly}
                onChange={(event) => onChange(replaceAt(mounts, index, { readOnly: event.target.checked }))}
                className="size-4 accent-accent"
              />
              {t('readOnly')}
            </label>
            <IconButton
              label={t('removeMount', { index: index + 1 })}
              onClick={() => onChange(without(mounts, index))}
            >
              <X size={14} />
            </IconButton>
            <MountOptions
              mount={mount}
              number={index + 1}
              onChange={(part) => onChange(replaceAt(mounts, index, part))}
            />
          </div>
        ))}
        <Button
          icon={<Plus size={14} />}
          onClick={() => onChange([...mounts, { type: 'volume', source: '', target: '', readOnly: false }])}
        >
          {t('addMount')}
        </Button>
      </div>
      <p className="mt-1 text-xs text-muted">{t('hints.mounts')}</p>
      <ErrorLine error={error} />
    </div>
  );
}

interface PayloadRowsProps extends FormParts {
  readonly kind: 'secret' | 'config';
  /** More controls of a row. */
  readonly extra?: (row: PayloadRow, onChange: (row: PayloadRow) => void) => ReactNode;
}

/** The target of one secret or config: a file, or for a secret an environment variable. */
function PayloadTarget({
  row,
  isSecret,
  onChange,
}: {
  readonly row: PayloadRow;
  readonly isSecret: boolean;
  readonly onChange: (target: string) => void;
}) {
  const t = useTranslations('deploy');
  const variable = isSecret ? secretVariableOf(row.target) : undefined;
  const suggested = row.name.toUpperCase().replace(/\W/g, '_').replace(/^\d/, '_$&');
  return (
    <>
      {isSecret ? (
        <Select
          aria-label={t('secretTypeOf', { name: row.name })}
          className="w-auto!"
          value={variable === undefined ? 'file' : 'variable'}
          onChange={(event) =>
            onChange(event.target.value === 'file' ? '' : `${VARIABLE_TARGET_PREFIX}${suggested}`)
          }
        >
          <option value="file">{t('secretTypes.file')}</option>
          <option value="variable">{t('secretTypes.variable')}</option>
        </Select>
      ) : null}
      <span aria-hidden="true" className="text-muted">
        → {variable === undefined ? (isSecret ? '/run/secrets/' : '/') : '$'}
      </span>
      <TextInput
        mono
        aria-label={t(variable === undefined ? 'payloadTargetOf' : 'secretVariableOf', { name: row.name })}
        placeholder={variable === undefined ? row.name : undefined}
        className="w-40!"
        value={variable ?? row.target}
        onChange={(event) =>
          onChange(`${variable === undefined ? '' : VARIABLE_TARGET_PREFIX}${event.target.value}`)
        }
      />
    </>
  );
}

export function PayloadRows({ kind, form, errors, change, mark, extra }: PayloadRowsProps) {
  const t = useTranslations('deploy');
  const field = `${kind}s` as const;
  const [label, chosen, choices] = [t(`fields.${field}`), form[field], useRows(field)];
  const onChange = (rows: readonly PayloadRow[]) => change({ [field]: rows });
  // A secret can be both a file and a variable, so it can be chosen several times.
  const available = choices.filter(
    (choice) => kind === 'secret' || !chosen.some(({ id }) => id === choice.id),
  );
  return (
    <fieldset>
      <legend className="mb-1 font-medium">{label}</legend>
      <div className="space-y-1.5">
        {chosen.map((row, index) => (
          <div key={index} className="flex flex-wrap items-center gap-1.5">
            <code className="min-w-32">{row.name}</code>
            <PayloadTarget
              row={row}
              isSecret={kind === 'secret'}
              onChange={(target) => onChange(replaceAt(chosen, index, { target }))}
            />
            {extra?.(row, (next) => onChange(chosen.with(index, next)))}
            <IconButton
              label={t('removePayload', { name: row.name })}
              onClick={() => onChange(without(chosen, index))}
            >
              <X size={14} />
            </IconButton>
          </div>
        ))}
        <div className="flex flex-wrap items-center gap-1.5">
          {available.length === 0 ? null : (
            <Select
              aria-label={t('choosePayload', { kind: label })}
              className="w-60!"
              value=""
              onChange={(event) => {
                const choice = available.find(({ id }) => id === event.target.value);
                if (choice !== undefined) {
                  onChange([...chosen, { id: choice.id, name: choice.spec.name, target: '' }]);
                }
              }}
            >
              <option value="">{t('choose')}</option>
              {available.map(({ id, spec }) => (
                <option key={id} value={id}>
                  {spec.name}
                </option>
              ))}
            </Select>
          )}
          <CreateInPlace
            kind={kind}
            onCreated={(created) => onChange([...chosen, { ...created, target: '' }])}
          />
          {mark(field).aside}
        </div>
      </div>
      <ErrorLine error={errors[field]} />
    </fieldset>
  );
}
