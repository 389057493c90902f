'use client';

import { useTranslations } from 'use-intl';

import { BIND_PROPAGATIONS } from '@skep/model/bind-propagation';

import { tmpfsErrorOf, type MountRow } from '../../edit/service/mount-rows.ts';
import { Select, TextInput } from '../../ui/controls/field.tsx';

interface MountOptionsProps {
  readonly mount: MountRow;
  readonly number: number;
  readonly onChange: (part: Partial<MountRow>) => void;
}

function VolumeDriver({ mount: { driver = '', driverOptions = '' }, number, onChange }: MountOptionsProps) {
  const t = useTranslations('deploy');
  return (
    <details className="basis-full">
      <summary className="inline-block min-h-6 rounded-sm text-xs text-muted">
        {t('driver', { name: driver === '' ? 'local' : driver })}
      </summary>
      <div className="mb-2 flex gap-1.5">
        <TextInput
          mono
          aria-label={t('driverOf', { index: number })}
          example="rclone"
          className="w-32!"
          value={driver}
          onChange={(event) => onChange({ driver: event.target.value })}
        />
        <TextInput
          mono
          aria-label={t('driverOptionsOf', { index: number })}
          example="type=nfs o=addr=10.0.0.5 device=:/data"
          value={driverOptions}
          onChange={(event) => onChange({ driverOptions: event.target.value })}
        />
      </div>
    </details>
  );
}

const LABEL = 'flex items-center gap-1.5 text-xs text-muted';

function BindOptions({ mount: { propagation = '' }, number, onChange }: MountOptionsProps) {
  const t = useTranslations('deploy');
  return (
    <div className="mb-2 flex basis-full">
      <label className={LABEL}>
        {t('mountOptions.propagation')}
        <Select
          aria-label={t('mountOptions.propagationOf', { index: number })}
          className="w-32! text-text"
          value={propagation}
          onChange={(event) => onChange({ propagation: event.target.value })}
        >
          <option value="">{t('byDefault')}</option>
          {BIND_PROPAGATIONS.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </Select>
      </label>
    </div>
  );
}

const TMPFS_FIELDS = [
  { key: 'size', label: 'sizeOf', example: '64M', code: 'bytes' },
  { key: 'mode', label: 'modeOf', example: '1777', code: 'fileMode' },
] as const;

function TmpfsOptions({ mount, number, onChange }: MountOptionsProps) {
  const t = useTranslations('deploy');
  return (
    <div className="mb-2 flex basis-full flex-wrap gap-x-4 gap-y-1.5">
      {TMPFS_FIELDS.map(({ key, label, example, code }) => (
        <label key={key} className={LABEL}>
          {t(`mountOptions.${key}`)}
          <TextInput
            mono
            aria-label={t(`mountOptions.${label}`, { index: number })}
            aria-invalid={tmpfsErrorOf(mount)?.code === code || undefined}
            example={example}
            className="w-28! text-text"
            value={mount[key] ?? ''}
            onChange={(event) => onChange({ [key]: event.target.value })}
          />
        </label>
      ))}
    </div>
  );
}

const OPTIONS = { volume: VolumeDriver, bind: BindOptions, tmpfs: TmpfsOptions };

/** The fields that depend on the type of a mount. */
export function MountOptions(props: MountOptionsProps) {
  const Options = OPTIONS[props.mount.type];
  return <Options {...props} />;
}
