'use client';

import { useTranslations } from 'use-intl';

import { useRows } from '../../live/live.tsx';
import { nodeName, nodeRef } from '../../live/rows.ts';
import { Field, Select, TextField } from '../../ui/controls/field.tsx';

interface TargetNodeProps {
  /** A node name, or an id where two nodes share a name. Empty: automatic. */
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly exceptId?: string;
}

/** Selects the target of a move or restore among the ready nodes. */
export function TargetNode({ value, onChange, exceptId }: TargetNodeProps) {
  const t = useTranslations('storage');
  const nodes = useRows('nodes');
  const options = nodes
    .filter(({ id, status }) => id !== exceptId && status.state === 'ready')
    .map((node) => ({ ref: nodeRef(node, nodes), name: nodeName(node), state: node.spec.availability }))
    .toSorted((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
  return (
    <Field label={t('target')} path="to toNode" value={value}>
      {(control) => (
        <Select {...control} value={value} onChange={(event) => onChange(event.target.value)}>
          <option value="">{t('automatic')}</option>
          {options.map(({ ref, name, state }) => (
            <option key={ref} value={ref}>
              {state === 'active'
                ? name
                : `${name} ${t(state === 'pause' ? 'nodeStates.paused' : 'nodeStates.drained')}`}
            </option>
          ))}
        </Select>
      )}
    </Field>
  );
}

interface PassphraseProps {
  /** The passphrase of the schedule does not open the backup. */
  readonly isEarlier?: boolean | undefined;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

export function Passphrase({ value, onChange, isEarlier = false }: PassphraseProps) {
  const t = useTranslations('storage');
  return (
    <TextField
      label={t('passphrase')}
      hint={isEarlier ? t('earlierPassphraseHint') : t('passphraseHint')}
      path="passphrase"
      type="password"
      autoComplete="new-password"
      value={value}
      onChange={onChange}
    />
  );
}

/** Appends the flags that are set to a command line. */
export function withFlags(command: string, flags: Readonly<Record<string, string | boolean>>): string {
  const set = Object.entries(flags).filter(([, value]) => value !== '' && value !== false);
  return [
    command,
    ...set.map(([name, value]) => (value === true ? `--${name}` : `--${name} ${String(value)}`)),
  ].join(' ');
}
